"""The original OpenBao program: its commands read and write, and its agent writes a secret to a file again when it changes."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from servers import Server
from waiting import LIMIT, wait_for

pytestmark = pytest.mark.slow

SECRET = "secret/app/in"


@pytest.fixture
def environment(m1: Server, tmp_path: Path) -> dict[str, str]:
    return {"BAO_ADDR": f"unix://{m1.socket}", "HOME": str(tmp_path), "PATH": os.environ["PATH"]}


@pytest.fixture
def agent(bao: str, m1: Server, environment: dict[str, str], tmp_path: Path) -> Iterator[Path]:
    """Runs an agent without a token, and returns the file that it writes."""
    rendered, configuration = tmp_path / "host", tmp_path / "agent.hcl"
    contents = f'{{{{ with secret \\"{SECRET}\\" }}}}{{{{ .Data.data.host }}}}{{{{ end }}}}'
    configuration.write_text(
        f"""
vault {{
  address = "unix://{m1.socket}"
}}
auto_auth {{
  method "cert" {{}}
}}
template {{
  contents = "{contents}"
  destination = "{rendered}"
}}
"""
    )
    with (tmp_path / "log").open("wb") as log:
        running = subprocess.Popen([bao, "agent", f"-config={configuration}"], env=environment, stdout=log, stderr=log)
    try:
        yield rendered
    finally:
        running.terminate()
        running.wait(LIMIT)


def run(bao: str, environment: dict[str, str], *arguments: str) -> str:
    return subprocess.run([bao, *arguments], env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def test_bao_command_reads_lists_and_writes_secrets(bao: str, environment: dict[str, str]) -> None:
    """The command needs no token. It can write with an expected version (`-cas`)."""
    assert run(bao, environment, "kv", "get", "-field=host", SECRET) == "h"
    run(bao, environment, "kv", "put", "-cas=0", "secret/app/new", "host=one")
    run(bao, environment, "kv", "patch", "secret/app/new", "host=two")
    assert run(bao, environment, "kv", "get", "-field=host", "-mount=kv/app", "new") == "two"
    assert run(bao, environment, "kv", "list", "secret/app").split()[-2:] == ["in", "new"]
    run(bao, environment, "kv", "metadata", "delete", "secret/app/new")
    absent = subprocess.run([bao, "kv", "get", "secret/app/new"], env=environment, capture_output=True, text=True, check=False)
    assert (absent.returncode, absent.stdout + absent.stderr) == (2, "No value found at secret/data/app/new\n")


def test_bao_command_logs_in_at_any_mount_and_reads_subkeys_and_settings(bao: str, environment: dict[str, str]) -> None:
    assert run(bao, environment, "write", "-field=token", "auth/team/approle/login", "role_id=r", "secret_id=s")
    assert "host" in json.loads(run(bao, environment, "read", "-format=json", "secret/subkeys/app/in"))["data"]["subkeys"]
    assert run(bao, environment, "read", "-field=max_versions", "kv/app/config") == "10"
    run(bao, environment, "write", "kv/app/config", "max_versions=10", "cas_required=false")


def test_bao_command_undoes_changes(bao: str, environment: dict[str, str]) -> None:
    def kv(*arguments: str) -> str:
        return run(bao, environment, "kv", *arguments, "secret/app/undo")

    for host in ("right", "wrong"):
        run(bao, environment, "kv", "put", "secret/app/undo", f"host={host}")
    kv("rollback", "-version=1")
    assert (kv("get", "-field=host"), kv("get", "-field=host", "-version=2")) == ("right", "wrong")
    kv("delete")
    assert json.loads(kv("get", "-format=json"))["data"]["data"] is None
    kv("undelete", "-versions=3")
    assert kv("get", "-field=host") == "right"
    kv("destroy", "-versions=1,2")
    versions = json.loads(kv("metadata", "get", "-format=json"))["data"]["versions"]
    assert {number: each["destroyed"] for number, each in versions.items()} == {"1": True, "2": True, "3": False}
    kv("metadata", "put", "-max-versions=10")
    kv("metadata", "delete")
    assert "undo" not in run(bao, environment, "kv", "list", "secret/app")


def test_bao_agent_updates_its_file_when_a_secret_changes(bao: str, environment: dict[str, str], agent: Path) -> None:
    """The update takes less than 5 s, because each answer tells the agent when to read again."""
    wait_for(lambda: agent.exists() and agent.read_text() == "h", "the agent renders the secret")
    run(bao, environment, "kv", "put", SECRET, "host=changed")
    try:
        wait_for(lambda: agent.read_text() == "changed", "the agent renders the change", target=5)
    finally:
        run(bao, environment, "kv", "put", SECRET, "host=h")
