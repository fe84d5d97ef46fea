"""`ssoctl exec` replaces itself with the program. Only this program gets the values, in the requested form."""

from __future__ import annotations

import ctypes
import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import forked
import pytest
from fake_ssod import FakeSsod, problem
from ssoctl_harness import Ssoctl
from waiting import LIMIT

from ssod.cli.data.ramfs import create_ramfs

VALUES = {"db-host": "db1", "password": "canary-7f3a91 ü\n"}
CONFIG = {"application": "billing", "name": "prod", "version": 3, "properties": VALUES, "masked": ["password"]}
CREDENTIALS = {"application": "erp", "principal": "user:alice", "external_id": "ALICE1", "credentials": {"password": "p"}}
READ = "GET /v1/applications/billing/config/prod?reveal=true"


@pytest.fixture(autouse=True)
def values(fake: FakeSsod) -> None:
    fake.answers |= {READ: CONFIG, "GET /v1/applications/erp/credentials": CREDENTIALS}


Run = Callable[..., "subprocess.CompletedProcess[bytes]"]


@pytest.fixture
def run(ssoctl: Ssoctl) -> Run:
    """`ssoctl exec` with these arguments, in a separate process."""

    def result(*arguments: str, **variables: str) -> subprocess.CompletedProcess[bytes]:
        kept = {name: value for name, value in ssoctl.environment.items() if name not in ("PASSWORD", "CREDENTIALS_DIRECTORY")}
        command, pipe = ssoctl.command("exec", *arguments), subprocess.PIPE
        # A forked process does not read the locale again.
        popen = subprocess.Popen if "LC_ALL" in variables else forked.Popen
        with popen(command, env=kept | variables, stdout=pipe, stderr=pipe) as process:
            out, err = process.communicate(timeout=LIMIT)
        return subprocess.CompletedProcess(command, process.returncode, out, err)

    return result


def test_exec_passes_values_as_environment_variables(run: Run) -> None:
    """The values arrive unchanged. The program gets the arguments after the dashes, including its own options."""
    script = 'printf %s "$DB_HOST|$PASSWORD|$1|$2"'
    result = run("billing", "prod", "--", "sh", "-c", script, "sh", "--json", "--")
    assert result.stdout.decode() == f"db1|{VALUES['password']}|--json|--"
    assert (result.returncode, result.stderr) == (0, b"")


def test_exec_passes_values_as_utf_8_in_every_locale(run: Run) -> None:
    """A password has the same bytes on a host whose locale lacks its characters."""
    script = 'printf %s "$PASSWORD"'
    result = run("billing", "prod", "--", "sh", "-c", script, LC_ALL="C", PYTHONUTF8="0", PYTHONCOERCECLOCALE="0")
    assert (result.stdout, result.stderr) == (VALUES["password"].encode(), b"")


def test_exec_adds_the_prefix_to_each_variable(run: Run) -> None:
    """The prefix prevents conflicts with other variables."""
    assert run("billing", "prod", "--prefix", "BILL_", "--", "sh", "-c", 'echo "$BILL_DB_HOST$DB_HOST"').stdout == b"db1\n"


def test_exec_passes_the_callers_credentials_without_a_configuration(run: Run) -> None:
    """The external account is included."""
    assert run("erp", "--", "sh", "-c", 'echo "$EXTERNAL_ID $PASSWORD"').stdout == b"ALICE1 p\n"


def test_exec_replaces_ssoctl_with_the_program(run: Run) -> None:
    """The command ends with the program's exit code, and no other process remains in between."""
    assert run("billing", "prod", "--", "sh", "-c", "exit 77").returncode == 77
    assert run("billing", "prod", "--", "sh", "-c", "kill -9 $$").returncode == -9


@pytest.mark.needs("user namespaces")
def test_exec_can_pass_values_as_private_files_in_memory(run: Run) -> None:
    """Each value is a file in a ramfs that only its owner can read. Child processes find the files too. No value is in a
    variable.
    """
    script = """
    cd "$CREDENTIALS_DIRECTORY" && ls && cat password && sh -c 'cat "$CREDENTIALS_DIRECTORY/db-host"' && echo
    stat --format %a . password && stat --file-system --format %T . && env | grep -c canary
    """
    result = run("billing", "prod", "--files", "--", "sh", "-c", script)
    lines = result.stdout.decode().splitlines()
    assert lines == ["db-host", "password", "canary-7f3a91 ü", "db1", "500", "400", "ramfs", "0"], result


@pytest.mark.needs("user namespaces")
def test_exec_can_use_another_variable_for_the_directory(run: Run) -> None:
    """A directory variable that systemd has set is not replaced."""
    refused = run("billing", "prod", "--files", "--", "true", CREDENTIALS_DIRECTORY="/run/credentials/x")
    assert (refused.returncode, b"--variable" in refused.stderr) == (2, True)
    command = ("billing", "prod", "--files", "--variable", "SECRETS", "--", "sh", "-c", 'cat "$SECRETS/db-host"')
    assert run(*command, CREDENTIALS_DIRECTORY="/run/credentials/x").stdout == b"db1"


@pytest.mark.needs("user namespaces")
def test_private_files_work_without_root(tmp_path: Path) -> None:
    """Only the helper process was in a user namespace. The program itself runs in the original one."""
    user = os.getuid() or 65534
    read, write = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            if os.getuid() == 0:
                os.setgroups([])
                os.setresgid(user, user, user)
                os.setresuid(user, user, user)
            ctypes.CDLL(None).prctl(4, 1, 0, 0, 0)  # PR_SET_DUMPABLE: the state after an execve
            directory = create_ramfs({"password": b"p"})
            os.dup2(write, 1)
            here = f"/proc/{os.getpid()}/fd/{directory}"
            os.execv("/bin/sh", ["sh", "-c", f"cat {here}/password; id -u; readlink /proc/self/ns/user"])  # noqa: S606
        finally:
            os._exit(99)
    os.close(write)
    with os.fdopen(read) as pipe:
        assert pipe.read() == f"p{user}\n{os.readlink('/proc/self/ns/user')}\n"
    assert os.waitpid(child, 0)[1] == 0


@pytest.mark.parametrize(
    ("arguments", "variables", "reason"),
    [
        (["billing", "prod"], {}, "no program was named"),
        (["billing", "prod", "--"], {}, "no program was named"),
        (["billing", "prod", "--", "no-such-program"], {}, "no program no-such-program"),
        (["billing", "prod", "--files", "--prefix", "A_", "--", "true"], {}, "--prefix is for variables"),
        (["billing", "prod", "--files", "--variable", "A-B", "--", "true"], {}, "not a valid variable name"),
    ],
)
def test_exec_refuses_invalid_arguments_before_it_requests_values(
    fake: FakeSsod, run: Run, arguments: list[str], variables: dict[str, str], reason: str
) -> None:
    """ssod gets no request."""
    result = run(*arguments, **variables)
    assert result.returncode == 2
    assert reason in result.stderr.decode()
    assert fake.requests == []


@pytest.mark.parametrize(
    ("properties", "variables", "reason"),
    [
        ({"password": "x"}, {"PASSWORD": "mine"}, "PASSWORD is already set"),
        ({"path": "/evil"}, {}, "PATH is already set"),
        ({"ld_preload": "/evil.so"}, {}, "LD_PRELOAD would control a shell"),
        ({"pythonpath": "/evil"}, {}, "PYTHONPATH would control a shell"),
        ({"env": "/evil.sh"}, {}, "ENV would control a shell"),
        ({"node_options": "--require=/evil"}, {}, "NODE_OPTIONS would control a shell"),
        ({"2nd": "x"}, {}, "2ND is not a valid variable name"),
        ({"a-b": "x", "a_b": "y"}, {}, "two fields would both be variable A_B"),
        ({"a": "x\0y"}, {}, "contains a NUL"),
    ],
)
def test_exec_refuses_unsafe_or_invalid_variables(
    fake: FakeSsod, run: Run, properties: dict[str, str], variables: dict[str, str], reason: str
) -> None:
    """Otherwise a person who may only change the configuration could also change the program's behaviour. The message does not
    contain the value.
    """
    fake.answers[READ] = CONFIG | {"properties": properties}
    result = run("billing", "prod", "--", "sh", "-c", "echo ran", **variables)
    assert (result.returncode, result.stdout) == (2, b"")
    assert reason in result.stderr.decode()
    assert b"evil" not in result.stderr


def test_exec_does_not_run_the_program_if_ssod_refuses(fake: FakeSsod, run: Run) -> None:
    """The exit code is the usual one for this error."""
    fake.answers[READ] = problem(403, "forbidden")
    result = run("billing", "prod", "--", "sh", "-c", "echo ran")
    assert (result.returncode, result.stdout) == (3, b"")


def test_exec_warns_if_values_come_from_the_cache(fake: FakeSsod, run: Run) -> None:
    """The program still runs."""
    fake.answers[READ] = CONFIG | {"cached_at": "2026-11-23T10:00:00Z"}
    result = run("billing", "prod", "--", "sh", "-c", "echo ran")
    assert result.stdout == b"ran\n"
    assert b"read at 2026-11-23T10:00:00Z" in result.stderr


def test_exec_help_shows_where_to_write_the_program(run: Run) -> None:
    """The usage line shows it."""
    assert b" -- PROGRAM [ARGUMENT]..." in run("--help").stdout
