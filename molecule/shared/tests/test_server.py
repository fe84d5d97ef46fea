"""Tests each SSO server on its host: its unit, files and sockets. The scenarios use this file through a link."""

from __future__ import annotations

import json
import re
from typing import Any

import pytest
from support.environment import Environment
from support.scenario import Scenario
from support.waiting import wait_for_no_problem
from testinfra.host import Host

# Run after the faults and the moves, which must leave the servers as they were installed.
pytestmark = pytest.mark.order(10)


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    platforms = Scenario(metafunc.definition.path.parents[1].name).platforms
    metafunc.parametrize("host", [platform["name"] for platform in platforms if "sso_servers" in platform.get("groups", [])], indirect=True)


@pytest.fixture
def host(request: pytest.FixtureRequest, env: Environment) -> Host:
    return env.host(request.param)


def status(host: Host) -> Any:
    return json.loads(host.check_output("ssoctl status --json"))


def test_unit_runs_and_starts_at_boot(host: Host) -> None:
    """The unit ssod runs and is enabled."""
    unit = host.service("ssod")
    assert unit.is_running, host.run("journalctl -u ssod -n 50").stdout
    assert unit.is_enabled


def test_unit_is_hardened(host: Host) -> None:
    """systemd rates the unit's exposure as 2.0 or better."""
    verdict = host.check_output("systemd-analyze security --no-pager ssod | tail -n 1")
    exposure = float(re.search(r"([0-9]+\.[0-9]+)", verdict)[1])
    assert exposure <= 2.0, verdict


def test_unit_reports_readiness_and_status_to_systemd(host: Host) -> None:
    """The unit notifies systemd when it is ready, reports its status, and feeds the watchdog."""
    output = host.check_output("systemctl show ssod -p Type -p WatchdogUSec")
    assert "Type=notify" in output
    assert "WatchdogUSec=0" not in output

    def status_problem() -> str:
        status = host.check_output("systemctl show ssod -p StatusText --value")
        return "" if status.startswith("attached") else f"it shows {status!r}"

    # ssod sends its status every 10 s, so systemd may still show a fault from an earlier test.
    wait_for_no_problem(status_problem, "systemd shows that ssod is attached")


def test_daemon_runs_as_its_own_user_without_capabilities(host: Host) -> None:
    """The daemon runs as the user ssod and cannot change to another user."""
    pid = host.check_output("systemctl show ssod -p MainPID --value")
    lines = dict(line.split(":\t", 1) for line in host.check_output(f"cat /proc/{int(pid)}/status").splitlines() if ":\t" in line)
    uid = host.user("ssod").uid
    assert lines["Uid"].split() == [str(uid)] * 4
    assert int(lines["CapEff"], 16) == int(lines["CapPrm"], 16) == int(lines["CapBnd"], 16) == 0
    assert lines["NoNewPrivs"].strip() == "1"


def test_daemon_cannot_be_dumped(host: Host) -> None:
    """The kernel gives the files of such a process to root, and lets no other process of its user read its memory."""
    pid = int(host.check_output("systemctl show ssod -p MainPID --value"))
    assert host.file(f"/proc/{pid}/mem").user == "root"
    assert host.run(f"runuser -u ssod -- cat /proc/{pid}/maps").rc != 0


def test_keys_stay_out_of_swap_or_the_status_says_so(host: Host) -> None:
    """Test hosts share the swap, the control groups and the limits of this machine. So the kernel's answers decide what is expected."""
    assert set(host.check_output("systemctl show ssod -p MemorySwapMax -p LimitMEMLOCK").split()) == {"MemorySwapMax=0", "LimitMEMLOCK=infinity"}
    pid = int(host.check_output("systemctl show ssod -p MainPID --value"))
    is_locked = not re.search(r"VmLck:\s+0 kB", host.check_output(f"cat /proc/{pid}/status"))
    lock = "import ctypes, sys; sys.exit(ctypes.CDLL(None).mlockall(1) != 0)"
    assert is_locked == host.run("systemd-run --quiet --wait --collect --uid=ssod -p LimitMEMLOCK=infinity python3 -c %s", lock).succeeded
    is_limited = host.run("cat /sys/fs/cgroup/system.slice/ssod.service/memory.swap.max").stdout == "0\n"
    has_swap = bool(host.check_output("tail -n +2 /proc/swaps"))
    assert bool(status(host)["server"]["memory_problem"]) == (has_swap and not is_locked and not is_limited)


@pytest.mark.parametrize(
    ("path", "user", "group", "mode"),
    [
        ("/etc/ssod/ssod.toml", "root", "ssod", 0o640),
        ("/etc/ssod/tls/server.key", "root", "ssod", 0o640),
        ("/etc/ssod/sealing-key.cred", "root", "root", 0o600),
        ("/etc/ssod/admin/state", "root", "root", 0o644),  # it is encrypted, and ssod puts it into the snapshots
        ("/etc/ssod/admin/backup", "root", "root", 0o600),
        ("/var/lib/ssod", "ssod", "ssod", 0o700),
        ("/var/log/ssod/audit.log", "ssod", "ssod", 0o600),
    ],
)
def test_files_have_the_right_owner_group_and_mode(host: Host, path: str, user: str, group: str, mode: int) -> None:
    """Other users can read no secret."""
    file = host.file(path)
    assert (file.user, file.group, oct(file.mode & 0o777)) == (user, group, oct(mode))


def test_only_the_expected_sockets_and_ports_listen(host: Host) -> None:
    """Every local user may use the unix socket, but only systemd may use the socket for credentials. ssod also listens on three ports:
    for mutual TLS, for the status page, and for existing programs on this host.
    """
    assert host.socket("tcp://0.0.0.0:7443").is_listening
    assert host.file("/run/ssod/ssod.sock").mode & 0o777 == 0o666
    assert host.file("/run/ssod/credentials.sock").mode & 0o777 == 0o600
    listening = host.check_output("ss -H -l -n -p -t -u -x").splitlines()
    ssod_sockets = [line.split() for line in listening if '"ssod"' in line or '"python' in line]
    expected = ["/run/ssod/credentials.sock", "/run/ssod/ssod.sock", "0.0.0.0:7443", "127.0.0.1:7480", "127.0.0.1:8200"]
    # A socket keeps its first name, which has a tilde if ssod has put it in the place of another one.
    assert sorted(words[4].rstrip("~") for words in ssod_sockets) == expected, ssod_sockets


def test_tls_port_refuses_clients_without_a_certificate(host: Host) -> None:
    """A client without a certificate gets no answer. The same holds for a client with TLS 1.2."""
    probe = (
        "import ssl, socket, sys; c = ssl.create_default_context(cafile='/etc/ssod/tls/ca.pem'); c.check_hostname = False; "
        "c.maximum_version = ssl.TLSVersion[sys.argv[1]]; s = c.wrap_socket(socket.create_connection(('127.0.0.1', 7443))); "
        "s.send(b'GET /v1/health HTTP/1.1\\r\\nHost: x\\r\\n\\r\\n'); sys.stdout.write(str(s.recv(1)))"
    )
    for version in ("TLSv1_3", "TLSv1_2"):
        done = host.run(f'python3 -c "{probe}" {version}')
        # The handshake fails, or the server closes the connection after it. With TLS 1.3, a client learns of the refusal only then.
        assert done.stdout in {"", "b''"}, (version, done.stdout)
        assert done.rc == 0 or any(word in done.stderr.lower() for word in ("ssl", "reset")), (version, done.stderr)


def test_root_keeps_its_role_without_the_groups_of_its_process(host: Host) -> None:
    """Root has its role as a member of sso-admins. A user who is not a member may not see the state of the secret."""
    done = host.run("setpriv --clear-groups ssoctl secret show")
    assert done.rc == 0, done.stderr  # membership is read from the host's own database, not from the process
    done = host.run("setpriv --reuid nobody --regid nogroup --clear-groups ssoctl secret show")
    assert done.rc == 3, done.stderr


def test_daemon_survives_a_reload(host: Host) -> None:
    """SIGHUP keeps the process, its state and its sockets."""
    before = host.check_output("systemctl show ssod -p MainPID --value")
    host.check_output("systemctl reload ssod")
    assert host.check_output("systemctl show ssod -p MainPID --value") == before
    assert status(host)["server"]["can_encrypt"] is True


def test_status_and_metrics_agree(host: Host) -> None:
    """The status and the metrics both say that the server is attached."""
    server = status(host)["server"]
    assert server["sentence"].startswith("attached: ")
    metrics = host.check_output("python3 /usr/local/lib/ask.py GET /metrics < /dev/null")
    assert "ssod_attached 1.0" in metrics
    assert "ssod_can_encrypt 1.0" in metrics
