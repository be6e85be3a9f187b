"""The updates sweep: random edits of the settings, applied one after the other; each touches what it is about alone.

What happened is read from the clouds' own log, not from a plan: whatever is made, changed or deleted has to belong to
the edit, and control planes, scale sets and groups that stay in the settings are never replaced. Doing
nothing does not pass: each edit has to change the plan, and after the `up` pools and machines are as the settings say.
"""

import json
import random
from collections.abc import Callable, Iterable
from copy import deepcopy
from dataclasses import dataclass, field
from itertools import cycle, islice
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from lab.talos.nodes import TalosNodes
from lab.world import World

from . import helpers
from .compositions import smaller
from .outcome import Outcome, not_survived
from .runs import ENDS, Bench, Broken

Settings = dict[str, Any]


class Touched(NamedTuple):
    """What an edit may do, by what the names of resources begin with."""

    names: tuple[str, ...]
    gone: tuple[str, ...] = ()
    """Whose machines may go: a pool that is taken out of the settings, or that the docs say is replaced."""
    images: bool = False
    """Whether images may be made and deleted: the work of custom resources, which has no name, or that of the image."""

    def __or__(self, other: "Touched") -> "Touched":  # type: ignore[override]
        return Touched(self.names + other.names, self.gone + other.gone, self.images or other.images)


class Planned(NamedTuple):
    """What a preview would do to a resource."""

    op: str
    inputs: str
    """As JSON: two edits of one resource are both an `update`."""


_GROUPS = {"azure": "VirtualMachineScaleSet", "aliyun": "ScalingGroup"}
KEPT = (*_GROUPS.values(), "machine", "cluster")
"""What holds machines, and the machines themselves."""
_RACK = ("control-plane-", "workers-")
"""What the names of the resources of the rack's machines begin with."""
_ENDS_IT = ("replace", "delete", "create-replacement", "delete-replaced")
"""Steps of a plan after which a resource is not the one that it was, whatever its id."""

POOLS = "pool-list"
"""Tells the cluster which pools there are."""

_CLOUDS = ("azure", "aliyun")
_NUMBERS = cycle(range(1, 49))
"""Of pools, for names and ranges. In turn, since one that has just gone keeps both until the next `up`."""


def _subnets(cloud: str, number: int) -> Settings:
    if cloud == "azure":
        return {"subnetCidr": f"10.2.{number}.0/24"}
    return {"zones": {"cn-hangzhou-h": f"10.3.{2 * number}.0/24", "cn-hangzhou-i": f"10.3.{2 * number + 1}.0/24"}}


def _new_pool(settings: Settings, cloud: str) -> Settings:
    """Return a name and ranges that no pool has."""
    names = [pool["name"] for pool in settings[cloud]["pools"]]
    number = next(n for n in _NUMBERS if f"p{n}" not in names)
    return {"name": f"p{number}", **_subnets(cloud, number)}


def _pool(source: random.Random, settings: Settings) -> tuple[str, Settings]:
    cloud = source.choice(_CLOUDS)
    return cloud, source.choice(settings[cloud]["pools"])


def add(source: random.Random, settings: Settings) -> Touched:
    """A pool more, at any place in the list."""
    cloud = source.choice(_CLOUDS)
    pools = settings[cloud]["pools"]
    pool = deepcopy(pools[0]) | _new_pool(settings, cloud)
    pools.insert(source.randint(0, len(pools)), pool)
    return Touched((f"{cloud}-{pool['name']}-", f"autoscaler-{cloud}", POOLS))


def remove(source: random.Random, settings: Settings) -> Touched:
    """A pool less in a cloud that has several: a sequence begins with one to spare, and adds as often as it removes."""
    cloud = source.choice([cloud for cloud in _CLOUDS if len(settings[cloud]["pools"]) > 1])
    pools = settings[cloud]["pools"]
    pool = pools.pop(source.randrange(len(pools)))
    gone = f"{cloud}-{pool['name']}-"
    return Touched((gone, f"autoscaler-{cloud}", POOLS), (gone,))


def rename(source: random.Random, settings: Settings) -> Touched:
    """Another name for a pool, which is another pool, with ranges of its own."""
    cloud, pool = _pool(source, settings)
    old = f"{cloud}-{pool['name']}-"
    pool |= _new_pool(settings, cloud)
    return Touched((old, f"{cloud}-{pool['name']}-", f"autoscaler-{cloud}", POOLS), (old,))


def resize(source: random.Random, settings: Settings) -> Touched:
    """Other limits for the autoscaler."""
    cloud, pool = _pool(source, settings)
    pool["maxSize"] = pool["maxSize"] % 8 + 1
    return Touched((f"{cloud}-{pool['name']}-", f"autoscaler-{cloud}"))


def relabel(source: random.Random, settings: Settings) -> Touched:
    """Another label on a pool's machines."""
    cloud, pool = _pool(source, settings)
    others = [f"t{number}" for number in range(9) if f"t{number}" != pool["labels"].get("example.com/tier")]
    pool["labels"] = {**pool["labels"], "example.com/tier": source.choice(others)}
    return Touched((f"{cloud}-{pool['name']}-",))


def machines(source: random.Random, settings: Settings) -> Touched:
    """Larger or smaller machines."""
    cloud, pool = _pool(source, settings)
    if cloud == "azure":
        pool["vmSize"] = "Standard_D4s_v3" if pool["vmSize"] == "Standard_D2s_v3" else "Standard_D2s_v3"
    else:
        pool["instanceTypes"] = ["ecs.g7.xlarge"] if pool["instanceTypes"] == ["ecs.g7.large"] else ["ecs.g7.large"]
    return Touched((f"{cloud}-{pool['name']}-", f"autoscaler-{cloud}"))


def zone(source: random.Random, settings: Settings) -> Touched:
    """A zone less or more for a pool on Alibaba Cloud."""
    pool = source.choice(settings["aliyun"]["pools"])
    zones = dict(pool["zones"])
    if len(zones) > 1:
        del zones["cn-hangzhou-i"]
    else:
        (cidr,) = zones.values()
        third = int(cidr.split(".")[2]) + 1
        zones["cn-hangzhou-i"] = f"10.3.{third}.0/24"
    pool["zones"] = zones
    return Touched((f"aliyun-{pool['name']}-", "autoscaler-aliyun"))


def move(source: random.Random, settings: Settings) -> Touched:
    """A pool on Alibaba Cloud leaves one zone for another, with another range there."""
    pool = source.choice(settings["aliyun"]["pools"])
    old, new = ("cn-hangzhou-h", "cn-hangzhou-j")[:: 1 if "cn-hangzhou-h" in pool["zones"] else -1]
    third = int(pool["zones"].pop(old).split(".")[2]) ^ 128
    pool["zones"][new] = f"10.3.{third}.0/24"
    return Touched((f"aliyun-{pool['name']}-", "autoscaler-aliyun"))


def spread(source: random.Random, settings: Settings) -> Touched:
    """A zone more for a pool on Azure, which takes none away; when it has all, a new pool in its place."""
    pool = source.choice(settings["azure"]["pools"])
    name, zones = f"azure-{pool['name']}-", pool.get("zones", [])
    if len(zones) < 3:
        pool["zones"] = [*zones, str(len(zones) + 1)]
        return Touched((name, "autoscaler-azure"))
    pool |= _new_pool(settings, "azure") | {"zones": ["1"]}
    return Touched((name, f"azure-{pool['name']}-", "autoscaler-azure", POOLS), (name,))


def disk(source: random.Random, settings: Settings) -> Touched:
    """Another kind of disk for a pool on Azure, whose scale set is made anew for that (docs/azure-pools.md)."""
    pool = source.choice(settings["azure"]["pools"])
    pool["osDiskType"] = "StandardSSD_LRS" if pool.get("osDiskType") == "Standard_LRS" else "Standard_LRS"
    name = f"azure-{pool['name']}-"
    return Touched((name, "autoscaler-azure"), (name,))


def _machines_of(settings: Settings) -> tuple[str, ...]:
    """Return what the names of all that machines are made of begin with: the rack's, and those of pools to come."""
    azure = [f"azure-{pool['name']}-scale-set" for pool in settings["azure"]["pools"]]
    aliyun = [f"aliyun-{pool['name']}-machine" for pool in settings["aliyun"]["pools"]]
    return (*_RACK, *azure, *aliyun)


def image(source: random.Random, settings: Settings) -> Touched:
    """Another extension in every image."""
    extensions = settings["image"]["extensions"]
    if "siderolabs/zfs" in extensions:
        extensions.remove("siderolabs/zfs")
    else:
        extensions.append("siderolabs/zfs")
    return Touched((*_machines_of(settings), "talos-"), images=True)


def upgrade(source: random.Random, settings: Settings) -> Touched:
    """Another patch of Talos, to which every machine of the rack is upgraded."""
    minor, _, patch = settings["cluster"]["talosVersion"].rpartition(".")
    settings["cluster"]["talosVersion"] = f"{minor}.{1 - int(patch)}"
    return Touched((*_machines_of(settings), "talos-"), images=True)


Edit = Callable[[random.Random, Settings], Touched]
EDITS: tuple[Edit, ...] = (
    add, remove, rename, resize, relabel, machines, zone, move, spread, disk, image, upgrade,
)  # fmt: skip
_AT_ONCE = 4
"""Edits before each `up`; a preview looks at each."""
_QUIET = ("same", "refresh", "read")


def _is_kept(token: str, name: str) -> bool:
    """Return whether a resource holds machines, or is one of those that make a machine of the rack what it is."""
    return token.rpartition(":")[2] in KEPT or name.startswith(_RACK)


@dataclass
class Sequence:
    """One stack that is edited step by step."""

    folder: Path
    source: random.Random
    document: dict[str, Any] = field(
        default_factory=lambda: yaml.safe_load((helpers.ROOT / "Pulumi.dev.yaml").read_text())
    )
    done: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.path = self.folder / "Pulumi.dev.yaml"
        self.bench = Bench(helpers.Lab(self.folder / "lab", "dev", self.path))
        cluster = self.settings["cluster"]
        smaller(cluster)
        cluster["upgrade"] = {"snapshot": False, "drainMinutes": 1}
        add(self.source, self.settings)
        self._write()

    @property
    def settings(self) -> Settings:
        found: Settings = self.document["config"]["hybrid-talos:settings"]
        return found

    def _write(self) -> None:
        self.path.write_text(yaml.safe_dump(self.document, sort_keys=False))

    def up(self) -> None:
        """Apply the settings as they are."""
        self.bench.must("up", "--yes", "--skip-preview")

    def step(self, edits: Iterable[Edit]) -> None:
        """Edit, apply, and look at what was touched."""
        before, last = self._kept()
        touched = Touched(())
        planned: dict[str, Planned] = {}
        for edit in edits:
            self.done.append(edit.__name__)
            mine = edit(self.source, self.settings)
            self._write()
            planned = self._look_at_plan(mine, planned)
            touched |= mine
        self.up()
        after, _ = self._kept(last)
        for thing, name in before.items():
            if thing not in after and not name.startswith(touched.gone):
                raise Broken(f"{thing} ({name}) was replaced or deleted")
        world = World(self.bench.lab.folder)
        try:
            events = [event for event in world.events(last) if event.op in ("create", "update", "delete")]
        finally:
            world.close()
        # One that is made anew under its name has the id of the old one.
        for event in events:
            if event.op == "delete" and _is_kept(event.kind, event.note) and not event.note.startswith(touched.gone):
                raise Broken(f"{event.kind} ({event.note}) was replaced or deleted")
        strange = {
            f"{event.op} {event.kind} {event.note or event.id}"
            for event in events
            if not (event.note.startswith(touched.names) if event.note else touched.images)
        }
        if strange:
            raise Broken(f"also touched: {', '.join(sorted(strange))}")
        if not events:
            raise Broken("the `up` has touched nothing")
        self._look_at_result(after)

    def _look_at_result(self, kept: dict[str, str]) -> None:
        """See that the clouds hold the pools of the settings, and that the rack runs their Talos."""
        for cloud, kind in _GROUPS.items():
            names = sorted(name for thing, name in kept.items() if thing.startswith(f"{kind} "))
            pools = sorted(f"{cloud}-{pool['name']}-" for pool in self.settings[cloud]["pools"])
            if len(names) != len(pools) or not all(map(str.startswith, names, pools)):
                raise Broken(f"{cloud} holds {', '.join(names) or 'no pool'}, not one for each of {', '.join(pools)}")
        wanted = self.settings["cluster"]["talosVersion"].removeprefix("v")
        if (found := self._versions()) != {wanted}:
            raise Broken(f"the rack runs Talos {', '.join(sorted(found))}, not {wanted}")

    def _versions(self) -> set[str]:
        with TalosNodes(self.bench.lab.folder / "fleet") as nodes:
            return {node.talos.removeprefix("v") for node in nodes.nodes().values()}

    def _look_at_plan(self, touched: Touched, before: dict[str, Planned]) -> dict[str, Planned]:
        """Return what a preview would do, by name; what it would not have done ``before`` has to belong to the edit."""
        steps = json.loads(self.bench.must("preview", "--json").out)["steps"]
        plan = {
            step["urn"].rpartition("::")[2]: Planned(
                step["op"], json.dumps(step.get("newState", {}).get("inputs"), sort_keys=True)
            )
            for step in steps
            if step["op"] not in _QUIET
        }
        if plan == before:
            raise Broken("the last edit has changed nothing of the plan")
        ops = {name: planned.op for name, planned in before.items()}
        for step in steps:
            *_, kind, name = step["urn"].split("::")
            ends = step["op"] in _ENDS_IT and ops.get(name) not in _ENDS_IT
            if ends and _is_kept(kind, name) and not name.startswith(touched.gone):
                raise Broken(f"planned: {step['op']} {name}")
        images = ("image-",) if touched.images else ()
        if strange := [
            f"{op} {name}"
            for name, (op, _) in sorted(plan.items())
            # A pool's component has the pool's name, and nothing behind it.
            if op != ops.get(name) and not f"{name}-".startswith((*touched.names, *images))
        ]:
            raise Broken(f"also planned: {', '.join(strange)}")
        return plan

    def _kept(self, after: int = 0) -> tuple[dict[str, str], int]:
        """Return what must not be replaced, with the name of its resource; and the number of the last event."""
        world = World(self.bench.lab.folder)
        try:
            events = world.events()
            names = {event.id: event.note for event in events if event.op == "create"}
            found = {f"{r.kind} {r.id}": names.get(r.id, "") for r in world.find() if r.kind in KEPT}
        finally:
            world.close()
        return found, events[-1].n if events else 0


def run(seed: int, number: int, folder: Path) -> Outcome:
    """Run the sweep, and print what did not hold."""
    source = random.Random(seed)
    sequence = Sequence(folder, source)
    edits = source.sample(EDITS, len(EDITS))
    wanted = list(islice(cycle(edits), number))
    survived = 0
    try:
        sequence.up()
        while survived < number:
            sequence.step(wanted[survived : survived + _AT_ONCE])
            print(f"held: {', '.join(sequence.done[survived:])}")
            survived = len(sequence.done)
        sequence.bench.must("preview", "--expect-no-changes")
    except ENDS as broken:
        tried = max(len(sequence.done), 1)
        not_survived(f"after {', '.join(sequence.done)}: {broken}", f"updates --seed {seed} --edits {tried}")
        return Outcome("updates", tried, min(survived, tried - 1))
    return Outcome("updates", number, survived)
