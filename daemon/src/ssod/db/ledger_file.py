"""Reads and writes the file with a server's ledgers."""

from collections.abc import Iterable
from pathlib import Path
from typing import Annotated, Literal

import msgspec

from ssod.core.ha.ledger import Ledger
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.system.disk import write_atomically

# The names of two files in the state directory.
LEDGER_FILE, SEALED_KEYRING_FILE = "ledger.json", "keyring.sealed"
LEDGER_READ_ERRORS = (OSError, ValueError, *MSGSPEC_DECODE_ERRORS)


class _LedgerFile(msgspec.Struct):
    """The ledger of the present environment is first. Others stay, because a wrong database URL must not erase them."""

    format: Literal["holdfast ledger 1"]
    ledgers: Annotated[list[Ledger], msgspec.Meta(min_length=1)]


def read_ledgers(path: Path) -> list[Ledger]:
    """Empty if there is no file. Raises one of LEDGER_READ_ERRORS."""
    try:
        return msgspec.json.decode(path.read_bytes(), type=_LedgerFile).ledgers
    except FileNotFoundError:
        return []


def write_ledgers(path: Path, ledgers: Iterable[Ledger]) -> None:
    """Raises OSError."""
    write_atomically(path, msgspec.json.encode(_LedgerFile("holdfast ledger 1", list(ledgers))))
