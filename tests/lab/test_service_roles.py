"""Whoever may make pools on Alibaba Cloud need not have the right to list the account's roles."""

import shutil
from contextlib import closing
from pathlib import Path

import pytest
from lab_folder import ROOT, Lab

pytestmark = pytest.mark.lab


def test_a_preview_goes_on_when_the_roles_may_not_be_listed(folder: Path) -> None:
    lab = Lab(folder, config_file=shutil.copy(ROOT / "Pulumi.dev.yaml", folder / "Pulumi.dev.yaml"))
    with closing(lab.world()) as world:
        world.plan_fault("invoke", "alicloud:ram/getRoles:getRoles", "fail", message="NoPermission")
        run = lab.run("preview")
        assert [fault.done for fault in world.faults()] == [1]
    assert "has no role" not in run.text
    assert "Traceback" not in run.text
