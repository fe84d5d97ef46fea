"""Protects the memory of the commands that hold a key, or a passphrase, share or PIN that opens one."""

import sys
from collections.abc import Sequence
from itertools import pairwise

from ssod.cli.common.output import warn

KEY_COMMANDS = frozenset(
    {
        *(("secret", name) for name in ("backup", "restore", "rotate", "prove")),
        *(("backup", name) for name in ("verify", "shares")),
        *(("snapshot", name) for name in ("key", "unpack")),
        ("database", "recover"),
        *(("sealing", name) for name in ("create", "pin")),
        *(("original", name) for name in ("key", "decrypt", "import")),
    }
)


def protect_key_command(arguments: Sequence[str]) -> None:
    """If this host cannot protect the command, warn a person at the terminal, who can still cancel it."""
    for words in pairwise(arguments):
        if words[0] == "exec":  # it needs its own files in /proc, and the later words belong to another program
            return
        if words in KEY_COMMANDS:
            from ssod.system.memory import find_memory_problem, protect_memory  # other commands need not load ctypes

            protect_memory()
            if sys.stderr.isatty() and (problem := find_memory_problem()):
                warn(problem)
            return
