"""`make audit`, `make audit-npm` and `make sbom` with the real tools and locks; services of advisories are simulated.

They answer as OSV (google.github.io/osv.dev, "POST /v1/query") and npm (docs.npmjs.com, npm-audit, "Bulk Advisory
Endpoint") do. So this shows that an audit can fail, and nothing about the packages.
"""

import gzip
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from lab.http_base import Handler, LoopbackServer
from lab.places import ROOT

pytestmark = pytest.mark.real

ADVISORY = "GHSA-test-test-test"
# Both come with other packages, so that they are in the locks alone.
AUDITS = pytest.mark.parametrize(("target", "package"), [("audit", "idna"), ("audit-npm", "express")])


def audit(target: str, folder: Path, *, bad: str = "", status: int = 200) -> tuple[bool, str, set[str]]:
    """Run an audit while a package is known to be ``bad``; return whether it passed, its words, and what it asked."""
    if target == "audit-npm" and shutil.which("npm") is None:
        pytest.skip("npm is not installed")
    asked: set[str] = set()

    class Advisories(Handler):
        def do_POST(self) -> None:
            body = self.body()
            query = json.loads(gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body)
            known: dict[str, Any]
            if self.path == "/v1/query":
                names = {query["package"]["name"]}
                known = {"vulns": [{"id": ADVISORY, "affected": [{"package": query["package"]}]}]}
            else:
                names = set(query)
                known = {bad: [{"id": 1, "title": ADVISORY, "severity": "high", "vulnerable_versions": "*"}]}
            asked.update(names)
            self.answer(
                status, {"Content-Type": "application/json"}, json.dumps(known if bad in names else {}).encode()
            )

        def do_GET(self) -> None:
            self.answer(404)

    server = LoopbackServer(Advisories)
    server.start()
    env = {name: value for name, value in os.environ.items() if not name.lower().startswith("npm_config_")} | {
        "PIP_AUDIT_VULNERABILITY_SERVICE": "osv",
        "PIP_AUDIT_OSV_URL": f"{server.url}/v1/query",
        "XDG_CACHE_HOME": str(folder),
        "npm_config_registry": server.url,
        "npm_config_cache": str(folder),
        "no_proxy": "127.0.0.1",
    }
    try:
        done = subprocess.run(["make", target], cwd=ROOT, env=env, capture_output=True, text=True, check=False)
    finally:
        server.stop()
    return done.returncode == 0, done.stdout + done.stderr, asked


@AUDITS
def test_an_audit_passes_while_nothing_is_known(target: str, package: str, tmp_path: Path) -> None:
    passed, said, asked = audit(target, tmp_path)
    assert passed, said
    assert package in asked


@AUDITS
def test_an_advisory_stops_it(target: str, package: str, tmp_path: Path) -> None:
    passed, said, _ = audit(target, tmp_path, bad=package)
    assert not passed
    assert ADVISORY in said


@pytest.mark.parametrize("target", ["audit", "audit-npm"])
def test_a_service_that_refuses_is_no_good_news(target: str, tmp_path: Path) -> None:
    passed, _, asked = audit(target, tmp_path, status=405)
    assert asked
    assert not passed


def test_the_sbom_has_every_locked_package_and_hash_and_no_path_of_this_machine() -> None:
    file = ROOT / "dist" / "sbom.cdx.json"
    file.unlink(missing_ok=True)
    subprocess.run(["make", "sbom"], cwd=ROOT, capture_output=True, check=True)
    text, lock = file.read_text(), (ROOT / "requirements.lock").read_text()
    packages = json.loads(text)["components"]
    assert {(one["name"], one["version"]) for one in packages} == set(re.findall(r"(?m)^([\w.-]+)==(\S+)", lock))
    hashes = {each["content"] for one in packages for files in one["externalReferences"] for each in files["hashes"]}
    assert hashes == set(re.findall(r"--hash=sha256:(\w+)", lock))
    assert str(ROOT) not in text
