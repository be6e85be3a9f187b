"""Settings that are valid by how they are made: good files, with other values that docs/settings.md allows.

Nothing here asks the program's own types what they take, or a rule that refuses too much would go unseen.
"""

from typing import Any

from hypothesis import strategies as st

_NAME = st.from_regex(r"[a-z]([a-z0-9-]{0,10}[a-z0-9])?", fullmatch=True)
_KEY = _NAME.map("example.org/{}".format)
_VALUE = st.from_regex(r"[0-9b-z]([A-Za-z0-9._-]{0,20}[A-Za-z0-9])?", fullmatch=True)
"""None begins with `aliyun`, which Alibaba Cloud keeps for itself."""
_LABELS = st.dictionaries(_KEY, _VALUE, max_size=3)
_TAINTS = st.lists(
    st.fixed_dictionaries(
        {"key": _KEY, "effect": st.sampled_from(("NoSchedule", "PreferNoSchedule", "NoExecute"))},
        optional={"value": _VALUE},
    ),
    max_size=2,
    unique_by=lambda taint: taint["key"],
)
_MINUTES = st.integers(5, 60)
_TAGS = st.dictionaries(_NAME.map("team-{}".format), _VALUE, max_size=3)
_ROLLING = st.fixed_dictionaries(
    {}, optional={"onUp": st.booleans(), "maxSurge": st.integers(1, 3), "drainMinutes": _MINUTES}
)
_POOL = {
    "labels": _LABELS,
    "spot": st.fixed_dictionaries({}, optional={"maxPrice": st.integers(1, 500).map(lambda cents: cents / 100)}),
    "talosApiAllowedCidrs": st.lists(st.integers(0, 255).map("198.51.100.{}/32".format), max_size=3, unique=True),
}
_OF_CLOUD: dict[str, dict[str, st.SearchStrategy[Any]]] = {
    "azure": {
        "taints": _TAINTS,
        "osDiskSizeGb": st.integers(32, 1024),
        "osDiskType": st.sampled_from(("Standard_LRS", "StandardSSD_LRS", "Premium_LRS")),
        "acceleratedNetworking": st.booleans(),
    },
    "aliyun": {
        "systemDiskSizeGb": st.integers(20, 500),
        "dataDiskSizesGb": st.lists(st.integers(20, 2000), max_size=3),
        "zonePolicy": st.sampled_from(("BALANCE", "COST_OPTIMIZED")),
    },
}
_UPGRADE = {"parallelism": st.integers(1, 5), "drainMinutes": st.integers(0, 60), "healthMinutes": _MINUTES}
_MACHINE = {"labels": _LABELS, "annotations": _LABELS}


def vary(draw: st.DrawFn, settings: dict[str, Any]) -> None:
    """Give good settings other values, and lists in another order, so that they stay good."""

    def some(section: dict[str, Any], keys: dict[str, st.SearchStrategy[Any]]) -> None:
        section |= draw(st.fixed_dictionaries({}, optional=keys))

    def shuffled(section: dict[str, Any], key: str) -> list[dict[str, Any]]:
        if key in section:
            section[key] = draw(st.permutations(section[key]))
        return list(section.get(key, ()))

    cluster = settings["cluster"]
    for machine in (*shuffled(cluster, "controlPlanes"), *shuffled(cluster, "workers")):
        some(machine, _MACHINE)
    if "controlPlanes" in cluster:
        some(cluster.setdefault("upgrade", {}), _UPGRADE)
    if "mesh" in settings and settings["mesh"].get("kind") != "kubespan":
        some(settings["mesh"], {"port": st.integers(51820, 51900), "persistentKeepalive": st.integers(1, 120)})
    for cloud, keys in _OF_CLOUD.items():
        if cloud not in settings:
            continue
        some(settings[cloud], {"tags": _TAGS})
        # A pool of gateways has one size, and machines that stay.
        for pool in (pool for pool in shuffled(settings[cloud], "pools") if not pool.get("gateway")):
            some(pool, _POOL | keys)
            if settings[cloud].get("environment") == "china":
                pool.pop("spot", None)
            if pool["maxSize"] < 5:
                # Its subnet may have no room for more.
                continue
            # With taints a pool on Alibaba Cloud has 1 at least, and with public addresses one on Azure 16 at most.
            pool["minSize"] = draw(st.integers(min(pool.get("minSize", 0), 1), 5))
            # A roll and a sample workload need room above that.
            pool["maxSize"] = draw(st.integers(pool["minSize"] + 5, 16))
            some(pool, {"rolling": _ROLLING})
