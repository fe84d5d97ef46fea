"""Asks the person at the terminal to confirm a change, or to type a value. If nobody is there, an error names the option to use."""

import os
import select
import sys
import termios
import tty
from collections.abc import Sequence
from getpass import getpass
from typing import TextIO

from ssod.cli.common.errors import CommandRefused, UsageError
from ssod.cli.common.output import escape_for_terminal

# A terminal drops what is typed after this many bytes of a line.
MAX_TERMINAL_LINE_BYTES = 4095
# Input that follows a line within this time was pasted together with it (seconds).
PASTE_GAP_SECONDS = 0.05


def is_interactive() -> bool:
    return sys.stdin.isatty()


def confirm(action: str, *, yes: bool) -> None:
    """Return if the answer is yes. Raise an error if it is no, or if nobody can be asked."""
    if yes:
        return
    if not is_interactive():
        raise UsageError(
            f"confirmation is required to {action}",
            next_step="standard input is not a terminal, so nobody can be asked: add --yes",
        )
    _ask_yes_no(action, sys.stdin, sys.stderr)


def is_output_on_terminal() -> bool:
    """Whether a person sees the output of this command. Its input may be a pipe.

    A script that a timer starts has no terminal. A task of Ansible may have a terminal, but its output goes to Ansible.
    """
    try:
        open("/dev/tty").close()
    except OSError:
        return False
    return sys.stdout.isatty() or sys.stderr.isatty()


def confirm_on_tty(action: str, plan: Sequence[str] = ()) -> None:
    """Like `confirm`, but also asks if standard input or standard error is a pipe. It shows the lines of `plan` first."""
    with (
        open("/dev/tty", encoding="utf-8", errors="replace") as terminal,
        open("/dev/tty", "w", encoding="utf-8", errors="replace") as screen,
    ):
        screen.writelines(f"{escape_for_terminal(line)}\n" for line in plan)
        _ask_yes_no(action, terminal, screen)


def _ask_yes_no(action: str, keyboard: TextIO, screen: TextIO) -> None:
    print(f"This will {escape_for_terminal(action)}. Go on? [y/N] ", end="", file=screen, flush=True)
    if keyboard.readline().strip().lower() not in ("y", "yes"):
        raise CommandRefused(f"nothing was changed: you did not agree to {action}")


def prompt_without_echo(prompt: str, next_step: str) -> str:
    """Read one line from the terminal without echo. Refuse a value that the terminal would cut, and advise `next_step`."""
    terminal = sys.stdin.fileno()
    saved_mode = termios.tcgetattr(terminal)
    no_echo = list(saved_mode)
    no_echo[tty.LFLAG] &= ~termios.ECHO
    try:
        termios.tcsetattr(terminal, termios.TCSAFLUSH, no_echo)
        _write_to_tty(prompt)
        line = os.read(terminal, MAX_TERMINAL_LINE_BYTES + 1)
        # Read the rest of a pasted text too. Otherwise, the shell would run it.
        tty.setcbreak(terminal, termios.TCSANOW)
        rest = b""
        while select.select([terminal], [], [], PASTE_GAP_SECONDS)[0] and (more := os.read(terminal, MAX_TERMINAL_LINE_BYTES)):
            rest += more
    finally:
        termios.tcsetattr(terminal, termios.TCSAFLUSH, saved_mode)
        _write_to_tty("\n")
    if not line.endswith(b"\n"):
        raise UsageError("the terminal was closed before you answered; nothing was done")
    if rest.strip() or len(line) > MAX_TERMINAL_LINE_BYTES:
        raise UsageError(
            f"a terminal accepts only one line of less than {MAX_TERMINAL_LINE_BYTES} bytes; nothing was changed",
            next_step=next_step,
        )
    try:
        return line[:-1].decode()
    except UnicodeDecodeError:
        raise UsageError("the terminal does not send UTF-8; nothing was changed", next_step=next_step) from None


def _write_to_tty(text: str) -> None:
    try:
        with open("/dev/tty", "w", encoding="utf-8", errors="replace") as screen:
            screen.write(text)
    except OSError:
        print(text, end="", file=sys.stderr, flush=True)


def prompt_new_passphrase() -> str:
    """Ask twice, because nobody could open a backup with a mistyped passphrase."""
    first = _getpass("Passphrase for this backup: ")
    if not first:
        raise UsageError("an empty passphrase protects nothing; nothing was done", next_step="choose a long one")
    if _getpass("The same passphrase again: ") != first:
        raise UsageError("the two passphrases differ; nothing was done", next_step="try again")
    return first


def prompt_passphrase() -> str:
    passphrase = _getpass("Passphrase of this backup: ")
    if not passphrase:
        raise UsageError("no passphrase was given; nothing was done", next_step="try again")
    return passphrase


def _getpass(prompt: str) -> str:
    try:
        return getpass(prompt)
    except EOFError:
        raise UsageError("the terminal was closed before you answered; nothing was done") from None
