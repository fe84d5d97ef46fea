"""Moves the environment of one server from SQLite to PostgreSQL, as docs/topologies.md describes."""

from __future__ import annotations

import re

from story import PROJECT, Environment, promise

REMOVAL = re.compile(r"## On every SSO server\n```\n(.*?)```", re.DOTALL)
GROUPS = "all: {children: {sso_master: {hosts: {sso1: {}}}, sso_database: {hosts: {db1: {}}}}}\n"


def grow(env: Environment, host: str) -> None:
    """Give the environment a database host. The server's old data must be removed by hand, with the commands from docs/removal.md."""
    groups = env.state / "grown.yml"
    groups.write_text(GROUPS, encoding="utf-8")
    grown = Environment(env.name, PROJECT / "inventories" / "standby" / "groups.yml", groups)
    refused = grown.playbook("holdfast.sso.site")
    promise(refused.code != 0 and "has an environment already" in refused.output, "site.yml refuses to create a second environment")
    promise(refused.changed == 0, f"it changes nothing then: {refused.changes}")

    env.must("holdfast.sso.backup_environment")
    backup = max((env.state / "control" / "backup").rglob("database.sqlite")).parent
    removal = REMOVAL.search((PROJECT / "docs" / "removal.md").read_text(encoding="utf-8"))
    promise(removal, "docs/removal.md has the commands")
    env.ssh(host, f"set -e\n{removal[1]}" if removal else "")
    grown.must("holdfast.sso.recover", "-e", f"sso_recover_dump={backup}/database.sqlite", "-e", f"sso_recover_secret={backup}/secret.age")
    promise(grown.must_ask(host, "GET", "/v1/status")["database"]["kind"] == "postgresql", "the server uses PostgreSQL")
