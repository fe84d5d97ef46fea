"""Starts Python programs without importing the modules of ssod each time, which takes half a second of CPU time.

A fork server imports the modules once and then forks for each program. It is this file, run as a program.
"""

from __future__ import annotations

import atexit
import ctypes
import gc
import json
import os
import runpy
import signal
import socket
import subprocess
import sys
import threading
import traceback
from contextlib import suppress
from functools import cache
from importlib import import_module
from typing import Any, NoReturn

from ssod.cli.main import COMMAND_LOCATIONS

# The modules that ssod and ssoctl import, at their start or later. Importing them must not start a thread or open a file.
MODULES = ("ssod.daemon.main", "ssod.recovery.service", "sqlalchemy.dialects.postgresql.psycopg", "psycopg")
MODULES += tuple(f"ssod.cli.{module}" for module, _attribute in COMMAND_LOCATIONS.values())
MAX_MESSAGE_BYTES = 1 << 17  # of a request, with the environment (bytes)
# From <linux/prctl.h>
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36

_fork_lock = threading.Lock()


def _prctl(option: int, value: int) -> None:
    if ctypes.CDLL(None, use_errno=True).prctl(option, value, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), f"prctl({option}, {value})")


@cache
def _fork_server() -> socket.socket:
    """The connection to the fork server, which exits when this process ends."""
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with theirs:
        # Python remembers whether standard output can seek. Neither this socket nor the pipe of most new processes can seek.
        subprocess.Popen([sys.executable, __file__, *MODULES], stdin=theirs, stdout=theirs)
    return ours


class Popen(subprocess.Popen[Any]):
    """A child process like that of `subprocess`, for `[sys.executable, "-m", MODULE, ...]` or `[sys.executable, SCRIPT, ...]`.

    It is killed when the tests end. Only its directory, environment and standard streams can be chosen. Use `subprocess` for all
    else, for terminals, and for variables that Python reads at its start.
    """

    def _execute_child(self, args: list[str], *others: Any) -> None:
        _executable, _preexec, _close, _pass, directory, variables, _info, _flags, _shell, *pipes = others[:15]
        stdin, _, _, stdout, _, stderr = pipes
        streams = [given if given != -1 else own for own, given in enumerate((stdin, stdout, stderr))]
        environment = dict(os.environ if variables is None else variables)
        request = json.dumps([[str(each) for each in args[1:]], str(directory or os.getcwd()), environment])
        with _fork_lock:
            _prctl(PR_SET_CHILD_SUBREAPER, 1)  # so that the new process becomes our child
            try:
                socket.send_fds(_fork_server(), [request.encode()], streams)
                self.pid = int(_fork_server().recv(MAX_MESSAGE_BYTES))
            finally:
                _prctl(PR_SET_CHILD_SUBREAPER, 0)
        self._child_created = True
        self._close_pipe_fds(*pipes)  # type: ignore[attr-defined]


def run(command: list[str], stdin: bytes = b"", env: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    """Run a program to its end, and capture its output."""
    with Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=env) as process:
        out, err = process.communicate(stdin)
    return subprocess.CompletedProcess(command, process.returncode, out.decode(), err.decode())


def _serve_forks() -> list[str]:
    """Fork for each request. Returns only in the new processes, with the program and its arguments."""
    tests = socket.socket(fileno=0)
    while True:
        request, streams, _, _ = socket.recv_fds(tests, MAX_MESSAGE_BYTES, 3)
        if not request:
            sys.exit()
        adopted, adopt = os.pipe()
        between = os.fork()
        if between == 0:
            if os.fork() != 0:
                os._exit(0)  # the new process becomes a child of the tests
            os.close(adopt)
            os.read(adopted, 1)
            os.close(adopted)
            break
        os.waitpid(between, 0)
        for each in (adopt, adopted, *streams):
            os.close(each)
    _prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    tests.send(str(os.getpid()).encode())
    tests.detach()
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
        os.close(stream)
    command, directory, environment = json.loads(request)
    os.chdir(directory)
    os.environ.clear()
    os.environ.update(environment)
    return command


class NestedPopen(subprocess.Popen[Any]):
    """Replaces `subprocess.Popen` in a forked process. It forks for `[sys.executable, "-I", "-m", MODULE]`, as ssoctl starts its
    own processes.
    """

    def _execute_child(self, args: list[str], *others: Any) -> None:
        if list(args[:3]) != [sys.executable, "-I", "-m"]:
            super()._execute_child(args, *others)  # type: ignore[misc]
            return
        pipes = others[9:15]
        self.pid = os.fork()
        if self.pid == 0:
            _run_nested(args[3:], (pipes[0], pipes[3], pipes[5]))
        self._child_created = True
        self._close_pipe_fds(*pipes)  # type: ignore[attr-defined]


def _run_nested(command: list[str], streams: tuple[int, ...]) -> NoReturn:
    """Run a module, and never return to the code that the process was forked from."""
    try:
        for number, stream in enumerate(streams):
            if stream != -1:
                os.dup2(stream, number)
        os.closerange(3, os.sysconf("SC_OPEN_MAX"))
        # The inherited stream objects may still hold buffered output of the parent process.
        sys.stdin, sys.stdout = open(0, closefd=False), open(1, "w", closefd=False)  # noqa: SIM115
        sys.stderr = open(2, "w", 1, errors="backslashreplace", closefd=False)  # noqa: SIM115
        sys.argv = list(command)
        sys.modules.pop(command[0], None)  # it runs again as __main__
        code = 0
        try:
            runpy.run_module(command[0], run_name="__main__", alter_sys=True)
        except SystemExit as end:
            code = _exit_code(end)
        if not sys.stdout.closed:
            sys.stdout.flush()
        os._exit(code)
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(1)


_status: int | None = None


def _exit_code(end: SystemExit) -> int:
    """The exit code of a program that ends like this."""
    if end.code is None or isinstance(end.code, int):
        return (end.code or 0) & 0xFF
    print(end.code, file=sys.stderr)
    return 1


def _exit_quickly() -> None:
    """End without destroying the imported modules, which takes most of the time of a short program. This runs after all else that
    Python does at exit. If the output cannot be written, or after another exception, Python ends as usual.
    """
    if _status is not None:
        with suppress(OSError, ValueError):
            sys.stdout.flush()
            sys.stderr.flush()
            os._exit(_status)


if __name__ == "__main__":
    for name in sys.argv[1:]:
        import_module(name)
    sys.modules.pop("ssod.daemon.main", None)  # it runs again as __main__
    gc.freeze()  # so that a garbage collection does not copy the memory of these modules
    program, *sys.argv[1:] = _serve_forks()
    atexit.register(_exit_quickly)
    subprocess.Popen = NestedPopen  # type: ignore[misc]
    try:
        if program == "-m":
            program = sys.argv.pop(1)
            sys.path[0] = os.getcwd()
            runpy.run_module(program, run_name="__main__", alter_sys=True)
        else:
            sys.path[0] = os.path.dirname(program)
            runpy.run_path(program, run_name="__main__")
        _status = 0
    except SystemExit as end:
        _status = _exit_code(end)
    sys.exit(_status)
