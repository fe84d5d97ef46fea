"""An ssod that kills itself at its Nth state change: `python crashing.py --config FILE`, with the directory of a Fuse in FUSE.

The state changes are found in the running code and not listed here. They are before and after each transaction that writes, and
before and after each write of the sealed copy.
"""

from __future__ import annotations

import os
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from sqlalchemy import Connection, Engine, event

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.cache_expiry import KeyringConfirmation
from ssod.db.database import Database
from ssod.rotation import worker
from ssod.rotation.worker_client import ReEncryptionWorkerClient
from ssod.seal.sealed_file import SealedCopy, SealedCopyWriteResult

# With this argument, the process is the one that re-encrypts for an ssod.
WORKER_FLAG = "--re-encrypts"
# Parts of the SQL statements that a server runs by itself every few seconds. These statements are not steps of an operation.
PERIODIC_STATEMENTS = ("SET confirmed_at", "UPDATE server SET", "certificate")


class CrashTrigger:
    """A directory with two files. `count` is the number of state changes until the process kills itself. Without this file, it
    never does. `passed` has a line for each state change since `count` was set.
    """

    def __init__(self, directory: Path) -> None:
        self._count = directory / "count"
        self._changes = directory / "passed"

    def arm(self, count: int) -> None:
        self._changes.write_text("")
        self._count.write_text(str(count))

    def disarm(self) -> None:
        self._count.unlink(missing_ok=True)

    @property
    def changes(self) -> list[str]:
        return self._changes.read_text().splitlines()

    def count_change(self, change: str) -> None:
        if not self._count.exists():
            return
        with self._changes.open("a") as passed:
            passed.write(f"{change}\n")
        if len(self.changes) >= int(self._count.read_text()):
            if WORKER_FLAG in sys.argv:
                os.kill(os.getppid(), signal.SIGKILL)  # also kill the daemon that started this process
            os.kill(os.getpid(), signal.SIGKILL)


def install_trigger(fuse: CrashTrigger) -> None:
    """Add the fuse to the code."""
    use, write = Database.transaction_on, SealedCopy.write

    @contextmanager
    def watched(database: Database, engine: Engine) -> Iterator[Connection]:
        with use(database, engine) as connection:
            connection.info.pop("writes", None)
            yield connection
            writes = connection.info.pop("writes", None)
            if writes:
                fuse.count_change(f"before the commit of {writes}")
        if writes:
            fuse.count_change(f"after the commit of {writes}")

    def written(copy: SealedCopy, keyring: Keyring, vouched: KeyringConfirmation | None = None) -> SealedCopyWriteResult:
        fuse.count_change("before the sealed copy is written")
        done = write(copy, keyring, vouched)
        fuse.count_change("after the sealed copy is written")
        return done

    def note(connection: Connection, _cursor: Any, statement: str, *_: Any) -> None:
        if statement.startswith(("INSERT", "UPDATE", "DELETE")) and not any(each in statement for each in PERIODIC_STATEMENTS):
            connection.info["writes"] = " ".join(statement.split()[:3])

    Database.transaction_on = watched  # type: ignore[method-assign]
    SealedCopy.write = written  # type: ignore[method-assign]
    event.listen(Engine, "before_cursor_execute", note)


if __name__ == "__main__":
    install_trigger(CrashTrigger(Path(os.environ["FUSE"])))
    if WORKER_FLAG in sys.argv:
        worker.main()
    else:
        from ssod.daemon.main import main  # the other process does not need it, and starts often

        ReEncryptionWorkerClient.program = (sys.executable, __file__, WORKER_FLAG)
        main()
