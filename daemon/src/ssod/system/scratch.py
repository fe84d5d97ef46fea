"""A private temporary directory that is removed even if this process is killed."""

import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

# The shell waits for the end of its input. That also comes when this process dies.
_REMOVER = 'trap "" HUP INT TERM; read -r _; rm -rf "$1"'


@contextmanager
def scratch_directory(prefix: str, parent: str | None = None) -> Iterator[Path]:
    """Yield a new private directory. A second process removes it when the context or this process ends. Raises OSError."""
    directory = tempfile.mkdtemp(prefix=prefix, dir=parent)
    command = ["/bin/sh", "-c", _REMOVER, "sh", directory]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, start_new_session=True):  # noqa: S603  a fixed script
        yield Path(directory)
