"""The test hosts work as tests/hosts/README.md describes, and leave nothing behind."""

from __future__ import annotations

import hashlib
import json
import subprocess
from pathlib import Path

import pytest
from support.environment import Environment
from support.hosts import TESTHOSTS
from support.scenario import Scenario
from support.waiting import wait_for

RELEASES = {"thirteen": "13", "twelve": "12"}
each_host = pytest.mark.parametrize("name", RELEASES)


def run_testhosts(*arguments: str | Path) -> str:
    return subprocess.check_output([TESTHOSTS, *arguments], text=True)


def test_requesting_the_same_hosts_again_changes_nothing(env: Environment, scenario: Scenario, tmp_path: Path) -> None:
    (tmp_path / "hosts.json").write_text(json.dumps({"hosts": scenario.platforms, "redfish": True}))
    assert "created=0 started=0" in run_testhosts("up", env.name, "--spec", tmp_path / "hosts.json")


@each_host
def test_disk_survives_a_power_cut(name: str, env: Environment) -> None:
    env.power("off", name)
    assert not env.is_up(name)
    env.power("on", name)
    assert env.host(name).file("/var/lib/trace").content_string == f"{name}\n"


def test_host_is_unreachable_only_while_its_network_is_cut(env: Environment) -> None:
    ping = ["shell", env.name, "twelve", "--", "ping", "-c1", "-W2", "thirteen"]
    env.power("cut", "thirteen")
    with pytest.raises(subprocess.CalledProcessError):
        run_testhosts(*ping)
    env.power("join", "thirteen")
    wait_for(lambda: env.host("twelve").run("ping -c1 -W2 thirteen").succeeded, "the host answers again")


def test_fence_agent_switches_a_host_with_a_full_disk(env: Environment) -> None:
    """Use the same fence agent as Pacemaker: Debian's own. It checks the certificate of the management controller."""
    bmc = env.variables["thirteen"]["testhosts_redfish"]
    parameters = {"ip": bmc["address"], "ipport": bmc["port"], "systems_uri": bmc["system"], "ssl_secure": 1}
    parameters |= {"username": bmc["username"], "password": bmc["password"]}
    assert "No space left on device" in env.host("thirteen").run("dd if=/dev/zero of=/var/filler bs=1M count=512").stderr
    steps = [("monitor", "", 0), ("off", "Powered OFF", 0), ("status", "OFF", 2), ("on", "Powered ON", 0), ("status", "ON", 0), ("reboot", "Rebooted", 0)]
    for action, output, code in steps:
        lines = "".join(f"{name}={value}\n" for name, value in (parameters | {"action": action}).items())
        printed = env.ssh("twelve", "fence_redfish; echo exit $?", stdin=lines.encode())
        assert output in printed
        assert printed.endswith(f"exit {code}\n")
    wait_for(lambda: env.is_up("thirteen"), "the host is back")
    assert env.host("thirteen").run("rm /var/filler").succeeded


def test_hosts_come_back_after_rebooting_themselves(env: Environment, tmp_path: Path) -> None:
    (tmp_path / "reboot.yml").write_text("- {hosts: all, gather_facts: false, tasks: [{ansible.builtin.reboot: {reboot_timeout: 180}}]}")
    assert env.run_playbook(tmp_path / "reboot.yml").changed == len(RELEASES)


@each_host
def test_host_is_a_debian_machine_with_its_own_systemd_name_and_address(name: str, env: Environment) -> None:
    host = env.host(name)
    assert (host.system_info.distribution, host.system_info.release.partition(".")[0]) == ("debian", RELEASES[name])
    assert host.run("systemctl is-system-running --wait").stdout == "running\n", host.check_output("systemctl list-units --failed")
    assert host.check_output("hostname") == name
    assert host.interface.default().name == "host0"
    assert env.address(name) in host.interface("host0").addresses


def test_each_host_has_its_own_machine_id(env: Environment) -> None:
    ids = {env.host(name).file("/etc/machine-id").content_string.strip() for name in RELEASES}
    assert [len(each) for each in ids] == [32, 32]


@each_host
def test_host_reaches_all_hosts_by_name(name: str, env: Environment) -> None:
    assert all(env.host(name).run(f"ping -c1 -W10 {other}").succeeded for other in RELEASES)


@each_host
def test_host_installs_packages(name: str, env: Environment) -> None:
    env.ssh(name, "apt-get update -q && apt-get install -qy tree")
    assert env.host(name).package("tree").is_installed


@pytest.mark.order(1)
def test_removal_leaves_nothing_behind_and_can_be_repeated(env: Environment) -> None:
    # All resources of an environment carry this tag.
    tag = hashlib.sha256(str(env.state).encode()).hexdigest()[:8]
    listings = {
        "mount": ["findmnt", "--noheadings", "--list", "--types", "overlay,ext4", "--output", "TARGET"],
        "loop device": ["losetup", "--list", "--noheadings", "--output", "BACK-FILE"],
        "interface": ["ip", "-brief", "link"],
        "control group": ["find", "/sys/fs/cgroup", "-maxdepth", "2", "-name", f"holdfast-{tag}-*"],
        "rule for outgoing traffic": ["iptables", "-t", "nat", "-S", "POSTROUTING"],
        "rule for forwarding": ["iptables", "-S", "FORWARD"],
        "process": ["pgrep", "--full", "--list-full", f"^systemd-nspawn .*-D {env.state}/"],
        "management controller": ["pgrep", "--full", "--list-full", f"serve-redfish {env.state}$"],
        "file": ["find", str(env.state.parent), "-maxdepth", "1", "-name", env.state.name],
    }

    def existing_resources() -> set[str]:
        results = {what: subprocess.run(command, capture_output=True, text=True, check=False) for what, command in listings.items()}
        assert [result.stderr for result in results.values() if result.stderr] == []
        return {what for what, result in results.items() if tag in result.stdout or str(env.state) in result.stdout}

    assert existing_resources() >= {"mount", "loop device", "interface", "process", "management controller", "file"}
    for _time in range(2):
        run_testhosts("down", env.name)
        assert existing_resources() == set()
