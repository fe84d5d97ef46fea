"""Runs `ssoctl` with the fake ssod, in this process or in a separate one."""

from __future__ import annotations

import io
import os
import pty
import subprocess
import sys
from collections.abc import Sequence
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass
from pathlib import Path

import pytest
from waiting import LIMIT

import ssod
from ssod.cli.main import run


@dataclass(frozen=True)
class Result:
    code: int
    out: str
    err: str
    raw: bytes


@dataclass(frozen=True)
class Ssoctl:
    """Runs `ssoctl` with the socket of the fake ssod. Standard input is not a terminal."""

    socket: Path
    monkeypatch: pytest.MonkeyPatch

    def __call__(self, *arguments: str | Path, stdin: bytes = b"") -> Result:
        out, err = (io.TextIOWrapper(io.BytesIO(), encoding="utf-8", write_through=True) for _ in range(2))
        self.monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(stdin), encoding="utf-8"))
        with redirect_stdout(out), redirect_stderr(err):
            code = run(["--socket", str(self.socket), *map(str, arguments)])
        raw, errors = (stream.buffer.getvalue() for stream in (out, err))
        return Result(int(code), raw.decode(errors="replace"), errors.decode(), raw)

    def command(self, *arguments: str | Path) -> list[str]:
        """The same call as a command for a separate process."""
        return [sys.executable, "-m", "ssod.cli", "--socket", str(self.socket), *map(str, arguments)]

    @property
    def environment(self) -> dict[str, str]:
        return os.environ | {"PYTHONPATH": str(Path(ssod.__file__).parents[1]), "NO_COLOR": "1", "TERM": "dumb"}


def run_in_terminal(
    ssoctl: Ssoctl, arguments: Sequence[str | Path], answers: Sequence[tuple[str, str]], term: str = "dumb"
) -> tuple[int, str]:
    """Run `ssoctl` in its own terminal, and type each answer as soon as its question appears."""
    terminal, child_side = pty.openpty()
    # This must be the controlling terminal of the process, because passphrases are read from /dev/tty, and Ctrl-C comes from it.
    process = subprocess.Popen(
        ["setsid", "--ctty", *ssoctl.command(*arguments)],  # noqa: S607  the path of setsid differs between systems
        env=ssoctl.environment | {"TERM": term},
        stdin=child_side,
        stdout=child_side,
        stderr=child_side,
    )
    os.close(child_side)
    screen = ""
    waiting = list(answers)
    while True:
        try:
            data = os.read(terminal, 4096)
        except OSError:
            break
        if not data:
            break
        screen += data.decode()
        if waiting and waiting[0][0] in screen:
            os.write(terminal, waiting.pop(0)[1].encode())
    os.close(terminal)
    return process.wait(LIMIT), screen
