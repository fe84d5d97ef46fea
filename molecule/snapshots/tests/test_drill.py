"""The playbook `drill` tests the snapshot that a recovery would use. It refuses a bad one with its cause, and offers the one before it."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.environment import Environment
from support.report import Report
from support.snapshots import ARCHIVE, BUCKET, SFTP, Storage, later_name, spoil, wait_until_saved

CAUSES = {"damaged": "it is damaged", "cut off": "it is cut off", "foreign": "it belongs to another environment: other", "altered": "it was altered"}


def newest_report(env: Environment, control: str = "control") -> Any:
    return json.loads(max((env.state / control).glob("backup/environment/drills/*.json")).read_text(encoding="utf-8"))


def opened(test: Any) -> dict[str, int]:
    return {each["name"]: each["opened"] for each in test["proved"]["applications"]}


@pytest.fixture
def newest(env: Environment) -> str:
    return str(wait_until_saved(env, env.master())[BUCKET]["snapshot"])


def test_drill_without_a_dump_opens_the_newest_snapshot_outside_the_hosts(env: Environment, newest: str, report: Report) -> None:
    drill = env.run_playbook("drill", "-vvv")
    report.seconds("drill", drill.seconds)
    result = newest_report(env)
    assert (result["ok"], result["host"]) == (True, "db1")
    assert result["snapshot"]["source"] in {f"{place}/{newest}" for place in (ARCHIVE, BUCKET, SFTP)}
    assert opened(result)["payroll"] > 0
    assert "GREEN" in drill.output
    assert [env.ssh(host, "find /var/cache /var/tmp /run -name 'holdfast-[dp]r*' -o -name '*.snapshot'") for host in ("db1", *env.servers)] == [""] * 3
    # From now on, the drills use the ssod of this host's image, and need not install one.
    env.ssh("db1", "ln -sfn /opt/ssod/[0-9]* /opt/ssod/current")


@pytest.mark.parametrize("fault", CAUSES)
def test_bad_snapshot_in_the_bucket_is_red(fault: str, env: Environment, storage: Storage, newest: str, foreign: bytes) -> None:
    good = storage.rclone("cat", f"{BUCKET}/{newest}")
    bad = f"{BUCKET}/{later_name(newest, len(foreign if fault == 'foreign' else good))}"
    storage.rclone("rcat", bad, stdin=foreign if fault == "foreign" else spoil(good, fault))
    drill = env.run_failing_playbook("drill", "-e", f"sso_snapshot={BUCKET}")
    storage.rclone("deletefile", bad)
    cause, offer = newest_report(env)["faults"]
    assert cause.startswith(f"the snapshot {bad} is refused: {CAUSES[fault]}")
    assert offer == f"to use the one before it, add -e sso_snapshot={BUCKET}/{newest}"
    assert "RED" in drill.output
    assert offer in drill.text


def test_foreign_file_on_the_control_node_is_red_and_the_offered_one_is_green(env: Environment, storage: Storage, newest: str, foreign: bytes) -> None:
    directory = env.state / "copied snapshots"
    directory.mkdir(exist_ok=True)
    (directory / newest).write_bytes(storage.rclone("cat", f"{BUCKET}/{newest}"))
    (directory / "other.snapshot").write_bytes(foreign)
    drill = env.run_failing_playbook("drill", "-e", json.dumps({"sso_snapshot": f"{directory}/other.snapshot"}))
    cause, offer = newest_report(env)["faults"]
    assert cause.startswith(f"the snapshot {directory}/other.snapshot is refused: {CAUSES['foreign']}")
    assert drill.text.count(offer) == 2, "the report and the error can both be pasted"
    env.run_playbook("drill", *shlex.split(offer.partition(", add ")[2]))
    assert newest_report(env)["snapshot"]["source"] == str(directory / newest)


def test_snapshot_is_found_by_its_name_and_drilled_without_a_database_host(env: Environment, storage: Storage, write_inventory: Callable[..., Path]) -> None:
    """The inventory is that of an external database."""
    name = storage.names(ARCHIVE)[0]
    variables = {"sso_database_engine": "external", "sso_control_dir": f"{env.state}/control", "sso_operator": "admin"}
    with env.using(inventories=[write_inventory("external", variables, sso_servers=env.servers)]):
        env.run_playbook("drill", "-e", f"sso_snapshot={name}")
    result = newest_report(env)
    assert result["host"] == "m1"
    assert result["snapshot"]["source"] in {f"{place}/{name}" for place in (ARCHIVE, BUCKET, SFTP)}


def test_environment_with_sqlite_and_an_identity_drills_the_copy_of_its_server(env: Environment, other_inventory: Path, foreign: bytes) -> None:
    with env.using(inventories=[other_inventory]):
        env.run_playbook("drill")
    assert newest_report(env, "other")["snapshot"]["source"].startswith("/var/lib/ssod/snapshots/other-")


def test_damaged_dump_is_red_although_a_standby_reads_a_good_snapshot(env: Environment) -> None:
    env.run_playbook("backup_environment")
    master, standby = env.master_and_standby()
    dump = max(env.state.glob("control/backup/environment/*/database.dump"))
    original = dump.read_bytes()
    dump.write_bytes(original + b"\0")
    env.power("off", master)
    env.run_failing_playbook("drill")
    env.boot(master)
    dump.write_bytes(original)
    result = newest_report(env)
    assert [fault.partition(":")[0] for fault in result["faults"]] == [f"{dump} is not what was written there"]
    assert result["database"]["path"] == str(dump)
    assert opened(result["snapshot"])["payroll"] > 0
    assert result["snapshot"]["read_on"] == standby
    env.wait_until_healthy()
