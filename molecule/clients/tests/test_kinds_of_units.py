"""A wrong and a right value for units that are not one simple service: a target, an alias, a job, and units with dependents, limits or sockets."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest
from support.billing import Billing
from support.environment import Environment
from support.waiting import wait_for

HOST, APPLICATION = "web2", "/v1/applications/kinds"
# It gets the name of its file, and what to do with a wrong value.
PROGRAM = 'grep -q wrong "/etc/kinds/$1" && eval "$2"; cp "/etc/kinds/$1" "/run/kinds/$1" && systemd-notify --ready && exec sleep infinity'
DAEMON = "! grep -q wrong /etc/kinds/sysv && cp /etc/kinds/sysv /run/kinds && exec sleep infinity"


def service(name: str, on_wrong_value: str = "exit 1", more: str = "") -> str:
    return f'[Service]\nExecStart=sh /etc/kinds/program {name} "{on_wrong_value}"\nType=notify\nNotifyAccess=all\n{more}\n'


# systemd forgets a unit that has ended, unless another one names it, as a target names an enabled unit.
UNITS = {
    "kind-all.target": "[Unit]\nWants=kind-part.service kind-off.service\nAfter=kind-quiet.service\n",
    "kind-part.service": service("part", more="Restart=on-failure\nRestartSec=5\n[Unit]\nPartOf=kind-all.target"),
    "kind-off.service": "[Unit]\nPartOf=kind-all.target\n[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n",
    "kind-base.service": service("base"),
    r"kind-bound\x2dunit.service": "[Unit]\nBindsTo=kind-base.service\nAfter=kind-base.service\n[Service]\nExecStart=sleep infinity\n",
    "kind-quits.service": service("quits", "systemd-notify --ready; exit 0"),
    "kind-limited.service": service("limited", "systemd-notify --ready; exit 143", "[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=1"),
    "kind-socket.socket": "[Socket]\nListenStream=/run/kinds/socket.sock\n",
    "kind-socket.service": service("socket", "systemd-notify --ready; exit 0"),
    # A client waits at the sockets of these two, so systemd starts them again and again. The second one reaches its start limit.
    "kind-awaited.socket": "[Socket]\nListenStream=/run/kinds/awaited.sock\n",
    "kind-awaited.service": service("awaited", "systemd-notify --ready; sleep 1; exit 0", "[Unit]\nStartLimitIntervalSec=0"),
    "kind-flooded.socket": "[Socket]\nListenStream=/run/kinds/flooded.sock\n",
    "kind-flooded.service": service("flooded", "exit 1", "[Unit]\nStartLimitBurst=2"),
    # systemd does not count the restarts of the first, and does not show the end of the second.
    "kind-upheld.service": service("upheld", "systemd-notify --ready; sleep 1; exit 1", "[Unit]\nStartLimitIntervalSec=0"),
    "kind-remains.service": service("remains", "systemd-notify --ready; sleep 1; exit 0", "RemainAfterExit=yes"),
    "kind-keeper.target": "[Unit]\nUpholds=kind-upheld.service\n",
    "kind-quiet.service": service("quiet", "systemd-notify --ready; exit 0", "LogLevelMax=warning"),
    "kind-sysv.service": "[Service]\nType=forking\nRemainAfterExit=yes\nGuessMainPID=no\nExecStart=sh -c 'sh /etc/kinds/daemon &'\n",
    "kind-main.service": "[Unit]\nBindsTo=kind-helper.service\nAfter=kind-helper.service\n[Service]\nExecStart=sleep infinity\n",
    "kind-helper.service": service("helper", "systemd-notify --ready; sleep 1; exit 1", "[Unit]\nPartOf=kind-main.service"),
    "kind-hangs.service": service("hangs", "sleep infinity", "TimeoutStartSec=infinity"),
    # The target of the first gets the wrong value later. The second crashes once with each value. A person will disable the third.
    "kind-late.service": service("late", "[ -e /run/kinds/followed ] || exit 1"),
    "kind-heals.service": service("heals", "true", "Restart=on-failure\nExecStartPre=sh -c '! rm /run/kinds/busy'"),
    "kind-disabled.service": service("disabled", "true", "[Install]\nWantedBy=multi-user.target"),
    # The job of the first fails with a wrong value. The last fails if it starts at once after the one before.
    "kind-stack.service": "[Unit]\nRequires=kind-migrate.service\nAfter=kind-migrate.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n",
    "kind-migrate.service": "[Service]\nType=oneshot\nExecStart=sh -c '! grep -q wrong /etc/kinds/stack'\n",
    "kind-slow.service": "[Service]\nExecStart=sh -c 'sleep 1; touch /run/kinds/ready; exec sleep infinity'\nExecStopPost=rm -f /run/kinds/ready\n",
    "kind-hasty.service": "[Unit]\nRequires=kind-slow.service\nAfter=kind-slow.service\n[Service]\nExecStart=sh -c 'ls /run/kinds/ready && sleep infinity'\n",
    r"kind-escaped\x2dname.service": service("escaped"),
    "kind-job.service": "[Service]\nType=oneshot\nExecStart=sleep infinity\n",
    "kind-recycles.service": "[Service]\nExecStart=sleep infinity\nRuntimeMaxSec=16\nRestart=always\n",
}
# Each file, and the unit that its delivery names.
RESTARTS = {"part": "kind-all.target", "quits": "kind-alias", "second": "kind-quits", "helper": "kind-main", "escaped": r"kind-escaped\x2dname"}
RESTARTS |= {each: f"kind-{each}" for each in ("base", "limited", "hangs", "job", "socket", "awaited", "flooded", "quiet", "sysv")}
RESTARTS |= {each: f"kind-{each}" for each in ("late", "heals", "disabled", "stack", "slow", "upheld", "remains")}
READERS = ("escaped", "late", "heals", "helper", "part", "base", "quits", "limited", "hangs", "socket", "awaited", "flooded", "quiet", "sysv")
KILLED_CHECK = "sh -c 'grep -q wrong /etc/kinds/checked && kill $$; true'"


def store(env: Environment, value: str) -> None:
    env.api("m1", "PUT", f"{APPLICATION}/config/all", {"properties": {"value": value}})


def read_states(clients: Billing) -> dict[str, str]:
    return {name.removeprefix("/etc/kinds/"): each["state"] for name, each in clients.status(HOST).items()}


@pytest.fixture(scope="module", autouse=True)
def deliveries(env: Environment, clients: Billing, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    (template := tmp_path_factory.mktemp("kinds") / "value.j2").write_text("@sso(kinds/all/value)\n")
    (constant := template.with_name("constant.j2")).write_text("@sso(kinds/constant/value)\n")
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": [f"certificate:{HOST}"], "fields": [{"name": "value", "masked": True}]})
    env.api("m1", "PUT", f"{APPLICATION}/config/constant", {"properties": {"value": "first"}})
    store(env, "first")
    env.ssh(HOST, "mkdir -p /etc/kinds /run/kinds; cat >/etc/kinds/program", stdin=PROGRAM.encode())
    env.ssh(HOST, "cat >/etc/kinds/daemon", stdin=DAEMON.encode())
    for name, text in UNITS.items():
        env.ssh(HOST, f"cat >'/etc/systemd/system/{name}'", stdin=text.encode())
    units = " ".join(f"'{name}'" for name in UNITS)
    env.ssh(
        HOST,
        f"""cd /etc/kinds; echo first | tee {" ".join(RESTARTS)} checked recycles; chmod 600 *
        ln -sf kind-quits.service /etc/systemd/system/kind-alias.service; systemctl daemon-reload; systemctl start --no-block {units}
        until [ -e /run/kinds/ready ]; do sleep 0.1; done; systemctl restart kind-hasty
        systemctl enable kind-disabled; systemctl disable --now kind-off; systemctl start kind-{{awaited,flooded}}.socket
        for name in awaited flooded; do python3 -c "import socket; socket.socket(socket.AF_UNIX).connect('/run/kinds/$name.sock')"; done""",
    )
    listed = [
        *({"template": str(template), "dest": f"/etc/kinds/{name}", "restart": unit, "spread": "0s", "settle": "3s"} for name, unit in RESTARTS.items()),
        {"template": str(template), "dest": "/etc/kinds/checked", "check": KILLED_CHECK},
        {"template": str(constant), "dest": "/etc/kinds/recycles", "restart": "kind-recycles"},
    ]
    env.run_playbook("site", "--limit", HOST, "-e", json.dumps({"sso_deliveries": listed}))
    yield
    env.ssh(HOST, "systemctl stop 'kind-*'; systemctl reset-failed 'kind-*'", check=False)
    env.run_playbook("site", "--limit", HOST)
    clients.wait_until_used(HOST)


def test_every_unit_outlasts_a_wrong_value_and_gets_the_next_one(env: Environment, clients: Billing) -> None:
    job = clients.invocation(HOST, "kind-job")
    env.ssh(HOST, "touch /run/kinds/busy; systemctl kill --signal KILL kind-disabled; systemctl disable --now kind-disabled")
    store(env, "wrong")
    expected = dict.fromkeys(RESTARTS, "reverted") | dict.fromkeys(("job", "recycles", "heals", "slow"), "current")
    expected |= {"hangs": "pending", "checked": "failed", "disabled": "unit-failed"}
    wait_for(lambda: read_states(clients) == expected, f"the states are {expected}")
    running = r"systemctl is-active kind-{part,base,quits,limited,socket,awaited,flooded,flooded.socket,quiet,main,stack,hasty}"
    running += r" 'kind-bound\x2dunit' | sort -u"
    wait_for(lambda: env.ssh(HOST, running) == "active\n", "the units run with their old files")
    env.ssh(HOST, "touch /run/kinds/followed")
    assert "could not come back after the removal" in env.run_failing_playbook("site", "--limit", HOST).text  # it lacks the pending one
    wait_for(lambda: read_states(clients)["late"] == "current", "the unit has got its second try")
    assert env.ssh(HOST, "journalctl -u holdfast-deliver | grep -c 'kinds/heals$'; cat /run/kinds/disabled", check=False) == "0\nfirst\n"
    env.ssh(HOST, "systemctl start kind-disabled")
    store(env, "second")
    wait_for(lambda: env.ssh(HOST, f"cd /run/kinds; cat {' '.join(READERS)}").split() == ["second"] * len(READERS), "the units have the value")
    clients.wait_until_current(HOST)
    assert (env.ssh(HOST, running), clients.invocation(HOST, "kind-job")) == ("active\n", job)
    assert env.ssh(HOST, "systemctl is-active kind-off", check=False) == "inactive\n", "its target has started it"
    assert "kind-quits.service is done" not in env.ssh(HOST, "journalctl -u holdfast-deliver"), "the two names are two units"


def test_planned_restarts_are_no_failure_but_a_failed_part_is(env: Environment, clients: Billing) -> None:
    wait_for(lambda: int(env.ssh(HOST, "systemctl show -P NRestarts kind-recycles")) >= 2, "systemd has restarted the unit twice")
    assert read_states(clients)["recycles"] == "current"
    env.ssh(HOST, "systemctl kill --signal KILL kind-part")
    wait_for(lambda: "kind-part.service crashes" in clients.status(HOST)["/etc/kinds/part"]["detail"], "the status names the part")


def test_restart_reaches_a_systemd_that_is_busy(env: Environment) -> None:
    generator = "/run/systemd/system-generators/slow"
    env.ssh(HOST, f"install -D /dev/stdin {generator}", stdin=b"#!/bin/sh\ntouch /run/kinds/reloading; sleep 5\n")
    restart = "from ssod.deliveries.systemd import refresh_unit; refresh_unit('restart', 'kind-base')"
    script = f"""rm /run/kinds/base; systemctl daemon-reload & until [ -e /run/kinds/reloading ]; do sleep 0.1; done
        /opt/ssod/current/bin/python -c "{restart}"; rm {generator}; wait"""
    env.ssh(HOST, script)
    wait_for(lambda: env.host(HOST).file("/run/kinds/base").exists, "the unit has started again")
