"""Parts of requests for the tests of the API, and their callers."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

# This text is in every input that must leave no trace. No name that may be logged contains it.
CANARY = "canary-7f3a91"

# A certificate and its key.
Files = tuple[Path, Path]


@contextmanager
def acting_as(uid: int) -> Iterator[None]:
    """Connections that are opened inside belong to this user. The kernel records the user only when a connection is opened.

    Only root can act as another user.
    """
    if uid == os.geteuid():
        yield
        return
    os.setegid(uid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)
