"""Lets a person edit a text with secrets, in a private file that is always removed."""

import os
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from ssod.cli.common.errors import CommandRefused, UsageError
from ssod.cli.common.files import read_file_or_stdin
from ssod.cli.common.output import warn
from ssod.system.scratch import scratch_directory

COMMAND_NOT_FOUND = 127
MIN_EDIT_SECONDS = 1.5


class Editor:
    def __init__(self, path: Path) -> None:
        self._path = path
        self._command = os.environ.get("EDITOR") or os.environ.get("VISUAL") or "vi"

    def edit(self, content: bytes) -> bytes:
        """Open `content` in the person's editor, and return what was saved. Raises CliError if the editor fails."""
        try:
            self._path.touch(0o600)
            self._path.write_bytes(content)
        except OSError as error:
            raise UsageError(f"cannot write {self._path}: {error.strerror}", next_step="nothing was changed") from None
        # Ctrl-C belongs to the editor. Unlike SIG_IGN, a handler does not pass to it.
        previous = signal.signal(signal.SIGINT, lambda *_: None)
        started = time.monotonic()
        try:
            code = subprocess.call(["/bin/sh", "-c", f'trap : INT; {self._command} "$1"', "sh", self._path])  # noqa: S603  the user's own editor
        finally:
            signal.signal(signal.SIGINT, previous)
        if code == COMMAND_NOT_FOUND:
            raise UsageError(f"there is no editor `{self._command}`", next_step="name one in the variable EDITOR")
        if code != 0:
            raise CommandRefused(f"nothing was changed: the editor `{self._command}` has ended with an error")
        edited = read_file_or_stdin(self._path, "the edited file")
        if edited == content and time.monotonic() - started < MIN_EDIT_SECONDS:
            warn(f"`{self._command}` has ended at once. If it opens a window, make it wait, as in EDITOR='code --wait'")
        return edited


@contextmanager
def open_editor(file_name: str) -> Iterator[Editor]:
    """Yield an Editor whose file is in a private directory, in memory, and remove the directory afterwards.

    The editor's own swap and backup files usually go beside the file, and so are removed with it.
    """
    with ExitStack() as stack:
        for parent in filter(None, (os.environ.get("XDG_RUNTIME_DIR"), "/dev/shm")):  # noqa: S108  a private directory below it
            with suppress(OSError):
                directory = stack.enter_context(scratch_directory("ssoctl-", parent))
                break
        else:
            raise CommandRefused(
                "this host has no directory in memory, so the editor would write the values to a disk",
                next_step="name a directory in XDG_RUNTIME_DIR, or use `ssoctl config put --ask FIELD`",
            )
        yield Editor(directory / file_name)
