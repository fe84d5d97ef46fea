"""Collects the figures of a scenario, and writes them to reports/SCENARIO.json."""

from __future__ import annotations

import json
import logging
import os
from typing import Any

from .hosts import PROJECT

REPORTS = PROJECT / "reports"
# Whoever sets this variable measures on an idle machine. Only then can a duration fail a test.
IS_MEASURING = bool(os.environ.get("HOLDFAST_FAULT_RUNS"))
FAULT_RUNS = int(os.environ.get("HOLDFAST_FAULT_RUNS") or 1)

log = logging.getLogger(__name__)


class Report:
    """`hosts` has the Debian release of each host."""

    def __init__(self, name: str, hosts: dict[str, str]) -> None:
        self.name = name
        self.hosts = hosts
        self.figures: dict[str, Any] = {}
        self.faults: dict[str, list[dict[str, Any]]] = {}
        self._slow: list[str] = []

    def seconds(self, name: str, seconds: float, *, target: float | None = None) -> None:
        """Record a duration as the figure NAME_seconds."""
        self.figures[f"{name}_seconds"] = round(seconds, 2)
        if target is not None:
            self.check_duration(name, seconds, target)

    def check_duration(self, name: str, seconds: float, target: float) -> None:
        """A duration above its target is listed in the report. With HOLDFAST_FAULT_RUNS, it also fails the test."""
        if seconds > target:
            self._slow.append(f"{name}: {seconds:.1f} s instead of at most {target:g} s")
            log.warning("slow: %s", self._slow[-1])
            assert not IS_MEASURING, self._slow[-1]

    def add_fault(self, name: str, figures: dict[str, Any], **details: object) -> None:
        """`details` are only in the report, because they are too long for the log."""
        log.info("%s: %s", name, figures)
        self.faults.setdefault(name, []).append(figures | details)

    def write(self) -> None:
        faults = [{"fault": name, "runs": runs} for name, runs in self.faults.items()]
        document = {"scenario": self.name, "hosts": self.hosts, "figures": self.figures, "faults": faults, "slower_than_target": self._slow}
        (REPORTS / f"{self.name}.json").write_text(json.dumps(document, indent=2) + "\n", encoding="utf-8")
