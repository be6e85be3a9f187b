"""The lab as tests use it: the real command line, in a folder of its own."""

import json
import os
import subprocess
import sys
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import preloaded
import yaml
from ran import Run, checked

from lab import warm
from lab.cli import WITHOUT_CHECKPOINTS
from lab.world import World

ROOT = Path(__file__).resolve().parents[2]
AZURE_MARKER = "lab-azure-client-secret-MARKER"
ALIYUN_MARKER = "lab-aliyun-access-key-secret-MARKER"
_PATIENCE = 900.0


@dataclass
class Lab:
    """One lab folder: its clouds, its stacks, and the command line on it."""

    folder: Path
    stack: str = "dev"
    config_file: Path | None = None
    env: dict[str, str] = field(default_factory=dict)
    program: Path | None = None
    """Folder of another program than this repository's own."""
    python: str = sys.executable
    """Python that runs the lab, and with it the program."""

    def run(self, *words: str, code: int | None = 0, **env: str) -> Run:
        """Run ``python -m lab`` and check how it ended; ``code=None`` takes any end."""
        command, environment = self.command(*words), {**self.environment, **env}
        if self.python == sys.executable:
            if faster := preloaded.environment(words[0]):
                # Under pytest only, where nobody kills these: the sweeps write the state after each step, as users do.
                environment = {**environment, **faster, **WITHOUT_CHECKPOINTS, **self.env, **env}
            return checked(warm.call(command, environment, _PATIENCE), words, code)
        done = subprocess.run(
            [self.python, "-m", "lab", *command],
            cwd=ROOT,
            env=environment,
            capture_output=True,
            text=True,
            timeout=_PATIENCE,
            check=False,
        )
        return checked(done, words, code)

    def command(self, *words: str) -> list[str]:
        """Return the words for ``python -m lab`` with the stack and its configuration."""
        command = list(words)
        if words[0] not in ("cloud", "exec", "tools"):
            if self.program is not None:
                command += ["-C", str(self.program)]
            command += ["--stack", self.stack]
            if self.config_file is not None:
                command += ["--config-file", str(self.config_file)]
        return command

    @property
    def environment(self) -> dict[str, str]:
        """What ``python -m lab`` finds around it."""
        # The engine and talosctl live for seconds, of which Go's collector would take a good part.
        return {"GOGC": "400", **os.environ, "HYBRID_TALOS_LAB": str(self.folder), **self.env}

    def preview(self, *words: str) -> list[dict[str, Any]]:
        """Return the steps that a preview plans."""
        run = self.run("preview", "--json", *words)
        return list(json.loads(run.out)["steps"])

    def changes(self, *words: str) -> dict[str, str]:
        """Return what a preview would change: the operation by URN, `same` left out."""
        return {
            step["urn"]: step["op"] for step in self.preview(*words) if step["op"] not in ("same", "refresh", "read")
        }

    def up(self, *words: str) -> Run:
        return self.run("up", "--yes", "--skip-preview", *words)

    def destroy(self) -> Run:
        return self.run("destroy", "--yes", "--skip-preview")

    def state(self) -> list[dict[str, Any]]:
        """Return the resources of the exported state, secrets encrypted."""
        return list(json.loads(self.run("stack", "export").out)["deployment"].get("resources", []))

    def outputs(self, *, show_secrets: bool = False) -> dict[str, Any]:
        words = ["stack", "output", "--json"] + (["--show-secrets"] if show_secrets else [])
        return dict(json.loads(self.run(*words).out))

    def world(self) -> World:
        return World(self.folder)

    def with_settings(self, path: Path, change: Any, stack: str | None = None) -> "Lab":
        """Return this lab with a changed copy of its configuration file."""
        assert self.config_file is not None
        document = yaml.safe_load(self.config_file.read_text())
        change(document["config"]["hybrid-talos:settings"])
        path.write_text(yaml.safe_dump(document, sort_keys=False))
        return replace(self, stack=stack or self.stack, config_file=path)
