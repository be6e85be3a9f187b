"""The bad-input sweep: settings that were changed at random either plan, or are refused in one message.

Each example is one of the good files of `tests/settings`, changed in one to three places: by what another file has
there, by a value near the old one, by anything at all, by a key that does not exist, by leaving a key out. What the
settings take is then planned: the whole program runs as in a preview, under Pulumi's mocks. One example in five is
valid by how it is made (`valid_settings`), and has to plan.
"""

import functools
import gc
import json
import re
import runpy
import tempfile
import traceback
from collections.abc import Awaitable, Callable
from copy import deepcopy
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

import jsonschema
import pulumi
import yaml
from hypothesis import HealthCheck, Phase, assume, given, seed, settings
from hypothesis import strategies as st
from pulumi.runtime import set_all_config

from bench.program import KUBECONFIG, WORKER, Recorder, under_mocks

from . import helpers
from .helpers import GOOD, Document, change, places, read_good
from .outcome import Outcome, not_survived
from .valid_settings import vary

PLANTED = "PLANTED-VALUE"
_SAY_EVERY = 250
_VALID_ONE_IN = 5
_FILES = {path.stem: read_good(path) for path in GOOD}
_WORDS = (
    "10.0.0.0/8",
    "10.2.0.0/16",
    "1.14.0",
    "1.36.3",
    "a",
    "0.0.0.0/0",
    "cn-hangzhou",
    "westeurope",
    "::1",
    "192.0.2.11",
)

_ANYTHING = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=9) | st.sampled_from(_WORDS),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=9), inner, max_size=3),
    max_leaves=6,
)
_PLAIN = re.compile(r'(\["[^"\\\[\x00-\x1f]+"\]|\[\d+\])+')
"""Places that can be told apart by their text: keys that were drawn may have anything in them."""


def _form(place: str) -> str:
    """Return a place without the indexes of lists, so that places of several files can be compared."""
    return re.sub(r"\[\d+\]", "[]", place)


def _at(node: Any, place: str) -> Any:
    for key, index in re.findall(r'\["([^"]*)"\]|\[(\d+)\]', place):
        node = node[int(index)] if index else node[key]
    return node


_ELSEWHERE: dict[str, list[Any]] = {}
for _document in _FILES.values():
    for _place in places(_document.settings):
        _ELSEWHERE.setdefault(_form(_place), []).append(_at(_document.settings, _place))


class Example(NamedTuple):
    """Settings to try, and where they come from."""

    what: str
    document: Document
    valid: bool = False
    """Whether they have to plan; others may."""


@st.composite
def valid_examples(draw: st.DrawFn) -> Example:
    """Draw a good file with other values that are allowed."""
    name = draw(st.sampled_from(sorted(_FILES)))
    document = deepcopy(_FILES[name])
    vary(draw, document.settings)
    assume(document != _FILES[name])
    return Example(f"{name}.yaml with other values", document, valid=True)


@st.composite
def examples(draw: st.DrawFn) -> Example:
    """Draw a good file that is changed in a few places."""
    name = draw(st.sampled_from(sorted(_FILES)))
    tree = deepcopy(_FILES[name].settings)
    changes = []
    for _ in range(draw(st.sampled_from((1, 1, 1, 2, 3)))):
        found = [place for place in places(tree) if _PLAIN.fullmatch(place)]
        if not found:
            break
        # Single values more often than whole sections, which seldom fit.
        leaves = [place for place in found if not isinstance(_at(tree, place), dict | list)]
        place = draw(st.sampled_from(draw(st.sampled_from((leaves, leaves, leaves, found))) or found))
        value = draw(_values(place, _at(tree, place)))
        changes.append((place, value))
        _put(tree, place, value)
    assume(tree != _FILES[name].settings)
    return Example(f"{name}.yaml with {changes}", Document(_FILES[name].stack, tree))


class Absent:
    """In the place of a value: the key is left out."""

    def __repr__(self) -> str:
        return "left out"


def _values(place: str, now: Any) -> st.SearchStrategy[Any]:
    ways = [st.sampled_from(_ELSEWHERE[_form(place)]) if _form(place) in _ELSEWHERE else st.just(now)] * 6
    if isinstance(now, int) and not isinstance(now, bool):
        ways += [st.integers(now - 3, now + 3)] * 2
    elif isinstance(now, dict):
        ways.append(st.just({**now, "noSuchKey": PLANTED}))
    elif isinstance(now, list):
        ways.append(st.just([*now, *now[:1]]))
    return st.one_of(*ways, st.just(Absent()), _ANYTHING, st.just(f"{PLANTED}/+="))


def _put(tree: Any, place: str, value: Any) -> None:
    if not isinstance(value, Absent):
        change(tree, place, deepcopy(value))
        return
    parent, _, last = place.rpartition("[")
    del _at(tree, parent)[json.loads(last[:-1])]


@functools.cache
def _program() -> Callable[[], Awaitable[pulumi.Inputs]]:
    """Return what `__main__.py` gives the SDK to run."""
    with mock.patch("pulumi.run") as given:
        runpy.run_path(str(helpers.ROOT / "__main__.py"), run_name="__main__")
    # The program ends after one run, and does without.
    gc.enable()
    program: Callable[[], Awaitable[pulumi.Inputs]] = given.call_args.args[0]
    return program


def _shown(tree: Any) -> Any:
    """Return what the program is shown: there is no other stack to ask, and the configuration tells of the cluster."""
    return {key: value for key, value in tree.items() if key != "clusterStack"} if isinstance(tree, dict) else tree


def plan(document: Document, recorder: Recorder | None = None, *, preview: bool = True) -> str:
    """Run the program as a preview does; return the message with which it is refused, or nothing.

    Any other end is an exception. ``recorder`` learns what is declared.
    """
    tree = _shown(document.settings)
    config = {"stack": document.stack, "settings": json.dumps(tree), "kubeconfig": KUBECONFIG, "join": _join(tree)}
    config |= {"azureClientSecret": PLANTED, "aliyunAccessKeySecret": PLANTED, "proxyPassword": PLANTED}
    registries = (tree.get("cluster") or {}).get("registries") if isinstance(tree.get("cluster"), dict) else None
    if isinstance(registries, dict):
        config["registryPasswords"] = json.dumps({str(host): PLANTED for host in registries})
    names = {f"hybrid-talos:{key}": str(value) for key, value in config.items()}
    under_mocks(recorder or Recorder(), "sweep", preview=preview)
    set_all_config(names, [name for name in names if not name.endswith((":stack", ":settings"))])

    try:
        pulumi.runtime.test(_program())()
    except pulumi.RunError as refused:
        return str(refused) or "refused without a word"
    return ""


def _join(tree: Any) -> str:
    """Return the `join` of a cluster that fits the settings, as far as they are good."""
    cluster = tree.get("cluster")
    if not isinstance(cluster, dict):
        return ""
    endpoint, location = cluster.get("endpoint"), cluster.get("location")
    host = f"https://{endpoint.get('host')}:{endpoint.get('port', 6443)}" if isinstance(endpoint, dict) else ""
    own = location if isinstance(location, dict) else {}
    # With the defaults of the settings.
    found = {"podCidr": "10.244.0.0/16", "serviceCidr": "10.96.0.0/12"}
    found |= {key: cluster[key] for key in ("talosVersion", "kubernetesVersion", *found) if key in cluster}
    found |= {"schema": 1, "clusterName": cluster.get("name"), "clusterEndpoint": host, "machineConfig": WORKER}
    locations = {str(own.get("name")): {key: own.get(key) for key in ("cidrs", "publicEndpoint")}}
    return json.dumps({**found, "locations": locations}, default=str)


@functools.cache
def _schema() -> jsonschema.Draft7Validator:
    return jsonschema.Draft7Validator(json.loads((helpers.ROOT / "docs" / "settings.schema.json").read_text()))


def refused_by_schema(document: Document) -> str:
    """Return what the schema for editors has against settings, or nothing."""
    settings = _without_nulls(_shown(document.settings))
    config = {"hybrid-talos:stack": document.stack, "hybrid-talos:settings": settings}
    return next((error.message for error in _schema().iter_errors({"config": config})), "")


def _without_nulls(node: Any) -> Any:
    """Return settings without keys that have nothing behind them, which the program takes and an editor marks."""
    if isinstance(node, dict):
        return {key: _without_nulls(value) for key, value in node.items() if value is not None}
    return [_without_nulls(value) for value in node] if isinstance(node, list) else node


def look(document: Document, *, valid: bool = False) -> tuple[str, bool]:
    """Return what is wrong with how settings are taken or refused, or nothing; and whether they were taken."""
    try:
        message = plan(document)
    except Exception:
        return traceback.format_exc(limit=-4), False
    if PLANTED in message:
        return f"the refusal shows a value that may be a secret: {message}", False
    if message and valid:
        return f"valid settings are refused: {message}", False
    if not message and (wrong := refused_by_schema(document)):
        return f"the program takes what docs/settings.schema.json refuses: {wrong}", True
    return "", not message


def run(first: int, number: int) -> Outcome:
    """Run the sweep, and print what did not hold."""
    tried = planned = bad = 0

    def holds(example: Example) -> None:
        nonlocal tried, planned, bad
        tried += 1
        problem, taken = look(example.document, valid=example.valid)
        planned += taken and not problem
        if tried % _SAY_EVERY == 0:
            print(f"{tried} of {number + len(_FILES)}", flush=True)
        if problem:
            bad += 1
            not_survived(f"{example.what}\n{problem}", f"inputs --file {_kept(example)}")

    for name, document in _FILES.items():
        holds(Example(f"{name}.yaml", deepcopy(document), valid=True))
    valid = number // _VALID_ONE_IN
    for drawn, count in ((valid_examples(), valid), (examples(), number - valid)):
        if count:
            so_many = settings(
                max_examples=count,
                deadline=None,
                database=None,
                phases=[Phase.generate],
                suppress_health_check=list(HealthCheck),
            )
            seed(first)(so_many(given(drawn)(holds)))()
    print(f"{planned} of them were planned, {tried - planned - bad} refused")
    return Outcome("inputs", tried, tried - bad)


def _kept(example: Example) -> str:
    """Write settings down; return where."""
    with tempfile.NamedTemporaryFile("w", prefix="hybrid-talos-input-", suffix=".yaml", delete=False) as file:
        yaml.safe_dump({**example.document._asdict(), "valid": example.valid}, file, sort_keys=False)
    return file.name


def again(path: Path) -> Outcome:
    """Try settings that were written down once more."""
    problem, _ = look(read_good(path), valid=yaml.safe_load(path.read_text()).get("valid", False))
    print(problem)
    return Outcome("inputs", 1, int(not problem))
