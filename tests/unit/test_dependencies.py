"""What is installed is what was locked, and what was locked may be used."""

import re
import tomllib
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

ROOT = Path(__file__).parents[2]
LOCK = ROOT / "requirements.lock"

# Each lets a program under any licence import the package. The MPL binds only changes to the package's own files.
FREE_TO_IMPORT = re.compile(
    r"(MIT|MIT-0|Apache|Apache-2\.0|BSD|[23]-Clause BSD|BSD-[23]-Clause|0BSD|ISC|PSF-2\.0|MPL-2\.0|Unlicense"
    r"|Python Software Foundation|Mozilla Public)( Software)?( License)?( 2\.0)?( \((ISCL|MPL 2\.0)\))?"
)


def locked() -> dict[str, Requirement]:
    found = re.findall(r"^([A-Za-z0-9].*?) \\$", LOCK.read_text(), re.MULTILINE)
    return {canonicalize_name(one.name): one for one in map(Requirement, found)}


@pytest.mark.parametrize("name", ["requirements.txt", "requirements-dev.txt"])
def test_the_lock_has_every_pin(name: str) -> None:
    pins = [Requirement(line) for line in (ROOT / name).read_text().splitlines() if re.match(r"[A-Za-z0-9]", line)]
    lock = locked()
    stale = [
        str(pin)
        for pin in pins
        if canonicalize_name(pin.name) not in lock or lock[canonicalize_name(pin.name)].specifier != pin.specifier
    ]
    assert pins
    assert stale == [], "run `make lock`"


def test_the_library_takes_what_is_locked() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    lock = locked()
    for line in project["dependencies"]:
        need = Requirement(line)
        (version,) = lock[canonicalize_name(need.name)].specifier
        assert need.specifier.contains(version.version), f"{line} does not take the locked {version.version}"


def test_the_plugin_for_other_languages_gets_what_is_locked() -> None:
    components = ROOT / "components"
    assert "-c constraints.txt" in (components / "requirements.txt").read_text().splitlines()
    lines = (components / "constraints.txt").read_text().splitlines()[1:]
    assert lines == re.findall(r"^([A-Za-z0-9].*?) \\$", LOCK.read_text(), re.MULTILINE), "run `make lock`"
    # Else Pulumi looks into the user's own Python for the providers that are to be installed with the plugin.
    runtime = yaml.safe_load((components / "PulumiPlugin.yaml").read_text())["runtime"]
    assert runtime["options"] == {"toolchain": "pip", "virtualenv": "venv"}


def test_the_library_is_built_by_what_is_locked() -> None:
    needs = tomllib.loads((ROOT / "pyproject.toml").read_text())["build-system"]["requires"]
    for need in map(Requirement, needs):
        (version,) = locked()[canonicalize_name(need.name)].specifier
        assert need.specifier.contains(version.version)
    # Else pip fetches the newest, without a hash.
    for path in (ROOT / "Makefile", ROOT / "docs" / "dependencies.md"):
        commands = [line for line in path.read_text().replace("\\\n", "").splitlines() if line.endswith(" -e .")]
        assert commands
        assert all("--no-build-isolation" in command for command in commands)


@pytest.mark.parametrize(("kind", "file"), [("npm", "package-lock.json"), ("gomod", "go.mod")])
def test_new_versions_of_every_tool_are_proposed(kind: str, file: str) -> None:
    updates = yaml.safe_load((ROOT / ".github" / "dependabot.yml").read_text())["updates"]
    (watched,) = (update["directories"] for update in updates if update["package-ecosystem"] == kind)
    there = [f"/{path.parent.relative_to(ROOT)}" for path in (ROOT / "lab" / "tools").glob(f"*/{file}")]
    assert there
    assert sorted(watched) == sorted(there)


def test_every_locked_package_has_a_hash_and_none_an_address() -> None:
    text = LOCK.read_text()
    assert "://" not in text
    for block in re.split(r"\n(?=[A-Za-z0-9])", text)[1:]:
        assert "--hash=sha256:" in block, block.splitlines()[0]


def test_every_licence_lets_programs_import_the_package() -> None:
    rows = re.findall(r"^\| (\S+) +\| (.+?) +\|$", (ROOT / "docs" / "licences.md").read_text(), re.MULTILINE)
    licences = {canonicalize_name(name): licence for name, licence in rows if name != "Name"}
    # Packages of other systems are in the lock and not in this list.
    assert licences.keys() <= locked().keys(), "run `make lock`"
    assert {name for name, one in locked().items() if one.marker is None} <= licences.keys(), "run `make lock`"
    unknown = {
        name: licence
        for name, licence in licences.items()
        if not all(FREE_TO_IMPORT.fullmatch(part) for part in re.split(r" (?:AND|OR) |; ", licence))
    }
    assert unknown == {}
