"""Every majority of a database cluster has every acknowledged write."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from jinja2 import ChainableUndefined, Environment

TEMPLATE = Path(__file__).parents[4] / "roles" / "database_cluster" / "templates" / "holdfast-cluster.conf.j2"


@pytest.mark.parametrize("members", [2, 3, 4, 5, 7])
def test_each_majority_has_every_acknowledged_write(members: int) -> None:
    """A write is on the primary and on the standbys that PostgreSQL waits for."""
    environment = Environment(undefined=ChainableUndefined)
    environment.filters["regex_replace"] = lambda text, pattern, new: re.sub(pattern, new, text)
    names = [f"m{number}" for number in range(1, members + 1)]
    text = environment.from_string(TEMPLATE.read_text(encoding="utf-8")).render(_sso_database_members=names, sso_database_port=5432)
    found = re.search(r"^synchronous_standby_names = 'ANY (\d+) \((.*)\)'$", text, re.MULTILINE)
    assert found is not None
    copies, majority = 1 + int(found[1]), members // 2 + 1
    assert copies + majority > members
    assert int(found[1]) < majority  # a majority can still write
    assert found[2] == ", ".join(f'"{name}"' for name in names)
