"""Which database a server may use, and which dump agrees with the servers' ledgers."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from ssod.core.ha.ledger import LEDGER_KIND_PRUNE, Ledger, LedgerRecord, LedgerSecret
from ssod.core.ha.own_environment import foreign_database_error, match_ledgers, own_environments
from ssod.errors import BackupOfAnotherEnvironment

OLD, NEW, PRUNED, FORGED = (bytes([number]) * 16 for number in range(4))


def ledger(environment: str, *keys: bytes, epoch: int = 1) -> Ledger:
    return Ledger(environment, epoch, secrets=tuple(LedgerSecret(key.hex(), datetime(2026, 1, 1, tzinfo=UTC)) for key in keys))


def test_environment_without_a_secret_binds_no_server() -> None:
    assert own_environments([ledger("begun by mistake"), ledger("real", OLD)]) == {"real"}


@pytest.mark.parametrize(("own", "found"), [((), None), ((), "a"), (("a",), "a"), (("a", "b"), "b")])
def test_new_server_takes_any_database_and_others_their_own(own: tuple[str, ...], found: str | None) -> None:
    assert foreign_database_error(own, found) is None


@pytest.mark.parametrize(("found", "reason"), [(None, "is empty"), ("b", "has another environment, b")])
def test_server_with_an_environment_refuses_other_databases(found: str | None, reason: str) -> None:
    error = foreign_database_error({"a"}, found)
    assert error is not None
    assert error.detail == f"this server belongs to environment a, and its SSO database {reason}"
    assert "restore_database.yml" in (error.next_step or "")


def test_dump_agrees_if_some_server_has_seen_each_of_its_secrets() -> None:
    pruning = Ledger("a", records=(LedgerRecord(LEDGER_KIND_PRUNE, PRUNED.hex(), ""),))
    ledgers = [ledger("a", OLD), ledger("a", NEW, epoch=7), pruning, ledger("b", FORGED, epoch=9)]
    assert match_ledgers(ledgers, "a", [OLD, NEW, PRUNED]).epoch == 7


@pytest.mark.parametrize(
    ("environment", "keys", "reason"),
    [
        ("a", [FORGED], f"no server has seen: {FORGED.hex()}"),
        ("a", [OLD, FORGED], f"no server has seen: {FORGED.hex()}"),
        ("c", [OLD], "it has environment c, and the servers have environment a, b"),
    ],
)
def test_dump_with_an_unknown_secret_or_environment_is_refused(environment: str, keys: list[bytes], reason: str) -> None:
    with pytest.raises(BackupOfAnotherEnvironment, match=reason):
        match_ledgers([ledger("a", OLD), ledger("b", FORGED)], environment, keys)
