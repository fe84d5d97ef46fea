# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report of a rebuild claims nothing about a server that the run has not reached."""

from __future__ import annotations

import pathlib

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template

TEMPLATES = pathlib.Path(__file__).resolve().parents[4] / "roles/recovery/templates"
SERVERS = ["c2", "c3", "s1"]


def report(reached: list[str]) -> str:
    newer = {"rows": ["billing/a"], "skipped": [], "deleted": [], "silent_servers": ["c1", *(name for name in SERVERS if name not in reached)]}
    variables = {
        "groups": {"sso_servers": SERVERS},
        "ansible_play_hosts_all": SERVERS,
        "ansible_play_hosts": reached,
        "sso_topology": "database_cluster",
        "sso_database_engine": "postgresql",
        "_sso_lost_members": ["c1"],
        "_sso_repairs": [{"repaired": [], "lost": [], "newer": newer}],
    }
    templar = Templar(DataLoader(), variables).copy_with_new_env(searchpath=[str(TEMPLATES)])
    return str(templar.template(trust_as_template((TEMPLATES / "rebuild.txt.j2").read_text(encoding="utf-8"))))


def test_complete_rebuild_lists_what_is_back_and_what_is_lost() -> None:
    assert report(SERVERS).splitlines()[:3] == [
        "the cluster is rebuilt, and every server refuses c1",
        "  brought back from a local copy: billing/a",
        "changes that reached only c1 are lost: deletions, and what no local copy has",
    ]


def test_silent_server_is_named_with_the_command_that_brings_its_values_back() -> None:
    text = report(["c2", "c3"])
    assert text.startswith("THE REBUILD IS NOT COMPLETE, because it has left out s1")
    assert "s1 may have newer values: when it is back, run `ssoctl database repair --newer-rows restore`" in text
    assert "every server refuses" not in text
