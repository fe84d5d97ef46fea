"""Reads a scenario's molecule.yml, so that its tests use the same hosts and inventories as its converge step."""

from __future__ import annotations

from pathlib import Path
from string import Template
from typing import Any

import yaml

from .hosts import PROJECT


class Scenario:
    def __init__(self, name: str) -> None:
        self.name = name
        self.environment = f"mol-{name}"
        self._directory = PROJECT / "molecule" / name
        self._config = yaml.safe_load((self._directory / "molecule.yml").read_text(encoding="utf-8"))
        self.platforms: list[dict[str, Any]] = self._config["platforms"]

    @property
    def inventories(self) -> list[Path]:
        """The inventories in the repository. The last inventory, which scripts/testhosts writes, is left out."""
        shared = yaml.safe_load((PROJECT / "extensions" / "molecule" / "config.yml").read_text(encoding="utf-8"))
        executor = self._config.get("ansible", {}).get("executor", shared["ansible"]["executor"])
        variables = {"MOLECULE_PROJECT_DIRECTORY": PROJECT, "MOLECULE_SCENARIO_DIRECTORY": self._directory}
        return [Path(Template(option.removeprefix("--inventory=")).substitute(variables)) for option in executor["args"]["ansible_playbook"][:-1]]
