"""Asks the person at the terminal to confirm a change, or to type a value. If nobody is there, an error names the option to use."""

from __future__ import annotations

import os
import select
import sys
import termios
import tty
from getpass import getpass

from ssod.cli.common.errors import Refused, UsageRefused
from ssod.cli.common.output import one_line

# A terminal drops what is typed after this many bytes of a line.
LONGEST_LINE = 4095
# Input that follows a line within this time was pasted together with it (seconds).
PASTE_PAUSE = 0.05


def somebody_is_there() -> bool:
    return sys.stdin.isatty()


def confirm(what: str, *, yes: bool) -> None:
    """Return if the answer is yes. Raise an error if it is no, or if nobody can be asked."""
    if yes:
        return
    if not somebody_is_there():
        raise UsageRefused(
            f"not done without being sure: {what}",
            next_step="standard input is not a terminal, so nobody can be asked: add --yes",
        )
    print(f"This will {one_line(what)}. Go on? [y/N] ", end="", file=sys.stderr, flush=True)
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise Refused(f"nothing was changed: you did not agree to {what}")


def somebody_watches() -> bool:
    """Whether a person sees the output of this command. Its input may be a pipe.

    A script that a timer starts has no terminal. A task of Ansible may have a terminal, but its output goes to Ansible.
    """
    try:
        open("/dev/tty").close()
    except OSError:
        return False
    return sys.stdout.isatty() or sys.stderr.isatty()


def confirm_loss(what: str) -> None:
    """Like `confirm`, but also asks if standard input or standard error is a pipe."""
    with (
        open("/dev/tty", encoding="utf-8", errors="replace") as terminal,
        open("/dev/tty", "w", encoding="utf-8", errors="replace") as screen,
    ):
        print(f"This will {one_line(what)}. Go on? [y/N] ", end="", file=screen, flush=True)
        if terminal.readline().strip().lower() not in ("y", "yes"):
            raise Refused(f"nothing was changed: you did not agree to {what}")


def ask_value(prompt: str, otherwise: str) -> str:
    """Read one line from the terminal without echo. Refuse a value that the terminal would cut, and advise `otherwise`."""
    terminal = sys.stdin.fileno()
    before = termios.tcgetattr(terminal)
    silent = list(before)
    silent[tty.LFLAG] &= ~termios.ECHO
    try:
        termios.tcsetattr(terminal, termios.TCSAFLUSH, silent)
        _prompt(prompt)
        line = os.read(terminal, LONGEST_LINE + 1)
        # Read the rest of a pasted text too. Otherwise, the shell would run it.
        tty.setcbreak(terminal, termios.TCSANOW)
        rest = b""
        while select.select([terminal], [], [], PASTE_PAUSE)[0] and (more := os.read(terminal, LONGEST_LINE)):
            rest += more
    finally:
        termios.tcsetattr(terminal, termios.TCSAFLUSH, before)
        _prompt("\n")
    if not line.endswith(b"\n"):
        raise UsageRefused("the terminal was closed before an answer came; nothing was done")
    if rest.strip() or len(line) > LONGEST_LINE:
        raise UsageRefused(f"a terminal takes one line of less than {LONGEST_LINE} bytes; nothing was changed", next_step=otherwise)
    try:
        return line[:-1].decode()
    except UnicodeDecodeError:
        raise UsageRefused("the terminal does not send UTF-8; nothing was changed", next_step=otherwise) from None


def _prompt(text: str) -> None:
    try:
        with open("/dev/tty", "w", encoding="utf-8", errors="replace") as screen:
            screen.write(text)
    except OSError:
        print(text, end="", file=sys.stderr, flush=True)


def ask_new_passphrase() -> str:
    """Ask twice, because nobody could open a backup with a mistyped passphrase."""
    first = _ask("Passphrase for this backup: ")
    if not first:
        raise UsageRefused("an empty passphrase protects nothing; nothing was done", next_step="choose a long one")
    if _ask("The same passphrase again: ") != first:
        raise UsageRefused("the two passphrases differ; nothing was done", next_step="try again")
    return first


def ask_passphrase() -> str:
    passphrase = _ask("Passphrase of this backup: ")
    if not passphrase:
        raise UsageRefused("no passphrase was given; nothing was done", next_step="try again")
    return passphrase


def _ask(prompt: str) -> str:
    try:
        return getpass(prompt)
    except EOFError:
        raise UsageRefused("the terminal was closed before an answer came; nothing was done") from None
