"""Every table and column of the migrated database either has tests that edit it, or a reason why it decides no access.

If you add a table or column that decides who gets a value or the keyring, sign it (db/signing/tables.py), mark it SIGNED, and add
its cases to row_edits.py or data_edits.py.
"""

from __future__ import annotations

import data_edits  # noqa: F401  it registers its cases
import pytest
from environment_edits import LEDGER_EDITS, SWITCH_EDITS
from row_edits import CASES
from sqlalchemy import NullPool, create_engine, inspect

SIGNED = "a signature covers it"
IN_LEDGER = "each server keeps it in its ledger"

SIGNATURE = {"signature": "without the right signature, the row is rejected"}
VERSION = {"version": "it only detects two writes at the same time"}
UPDATED_AT = {"updated_at": "it is only shown"}
KEY_ID = {"key_id": "it only finds the values for a rotation: the envelope names its own key"}
NOTES = dict.fromkeys(
    ("notes", "noted_version", "due_at"), "it decides warnings, and which signed value an administrator activates"
)
PLACE = "the envelope opens only in its own place"
MASTERSHIP = "it decides which enrolled server is the master, and the master gives the keyring only to enrolled servers"
REPORT = "it is a server's report about itself, for the status"

TABLES_WITHOUT_ACCESS = {
    "alembic_version": "a wrong revision only keeps ssod from starting",
    "tolerance": "a wrong revision only keeps an older ssod from starting",
    "master_key": "it has no secret, and a server takes no secret from it",
    "next_key": "it has no secret, and a server takes no secret from it",
    "backup": "a false record allows encryption without a backup, but nobody can decrypt more",
    "snapshot_place": "it can at most stop snapshots; the master takes its places and recipients from its own files",
    "told_event": "it only decides which notifications are sent",
    "takeover": MASTERSHIP,
    "takeover_pause": MASTERSHIP,
    "takeover_standby": MASTERSHIP,
    "redeemed_ticket": "a row only refuses a ticket. SECURITY.md states what deleting one allows",
    # The attacker of support/restore_model.py edits these three.
    "writer": "a count only says where to look for changes",
    "latest_change": "a false record can only make a server refuse an entry",
    "lost_change": "a lost row counts only with its signature, and a server gives its own up only for the master's tag",
    # test_edited_history.py edits these two.
    "history": "a false row can mislead about authors, and about which genuine version a rollback picks, but gives nobody a value",
    "old_version": "the envelope opens only in its own place, and only for those who may read the old versions of that place",
}

COLUMNS = {
    "environment": SIGNATURE
    | {
        "disabled_at": SIGNED,
        "one": "it is always 1",
        "id": "a server uses its keyring only with the right id",
        "current_key_id": "a server encrypts only with a secret that it has, and never with a retired one",
        "roster": "it only tells a server to read the signed list of servers again",
    }
    | dict.fromkeys(("master", "epoch", "epoch_since", "confirmed_at", "confirmed_epoch"), MASTERSHIP)
    | dict.fromkeys(("holder", "holder_epoch", "held_at", "held_from", "rival", "rival_at", "rival_from"), MASTERSHIP),
    "server": SIGNATURE
    | dict.fromkeys(("name", "address", "may_become_master", "enrolled_at"), SIGNED)
    | dict.fromkeys(("attached", "key_id", "sealed_key_id", "epoch", "version", "last_seen"), REPORT)
    | dict.fromkeys(("audit_sequence", "audit_head"), REPORT),
    "certificate": SIGNATURE
    | dict.fromkeys(("key", "expires_at", "revoked_at"), IN_LEDGER)
    | dict.fromkeys(("serial", "name"), "a revocation applies to the key, whatever certificate has it"),
    "signed_record": dict.fromkeys(("kind", "subject", "at"), IN_LEDGER) | {"tag": "without the right tag, the record is ignored"},
    "role_member": SIGNATURE | dict.fromkeys(("role", "principal"), SIGNED),
    "application": SIGNATURE
    | VERSION
    | dict.fromkeys(("name", "enabled", "administrators", "users", "fields", "type", "flags"), SIGNED)
    | dict.fromkeys(("history_versions", "history_days", "created_at"), SIGNED)
    | dict.fromkeys(("description", "contact"), "it is only shown"),
    "unit_credential": SIGNATURE | dict.fromkeys(("unit", "credential", "application", "config", "field"), SIGNED),
    "config": SIGNATURE | VERSION | UPDATED_AT | NOTES | dict.fromkeys(("application", "name"), SIGNED),
    "config_value": KEY_ID | {"envelope": SIGNED} | dict.fromkeys(("application", "name", "field"), PLACE),
    "mapping": SIGNATURE
    | VERSION
    | UPDATED_AT
    | dict.fromkeys(("application", "principal", "external_id", "position"), SIGNED)
    | dict.fromkeys(("disabled_by_user", "disabled_by_administrator"), SIGNED)
    | {"exclusive_id": "it only keeps two mappings from naming one account, and each has its own credentials"},
    "mapping_value": KEY_ID | {"envelope": SIGNED} | dict.fromkeys(("application", "principal", "field"), PLACE),
}


def test_every_table_and_column_of_the_database_is_classified(url: str) -> None:
    inspector = inspect(create_engine(url, poolclass=NullPool))
    assert sorted(inspector.get_table_names()) == sorted([*TABLES_WITHOUT_ACCESS, *COLUMNS])
    stored = {table: {column["name"] for column in inspector.get_columns(table)} for table in COLUMNS}
    assert stored == {table: set(columns) for table, columns in COLUMNS.items()}


@pytest.mark.parametrize("table", COLUMNS)
def test_rows_are_added_changed_and_restored_in_every_table_that_decides_access(table: str) -> None:
    cases = [case for case in (*CASES.values(), *SWITCH_EDITS.values(), *LEDGER_EDITS.values()) if case.table == table]
    assert {case.action for case in cases} == {"add", "change", "restore"}
    deciding = {column for column, reason in COLUMNS[table].items() if reason in {SIGNED, IN_LEDGER}}
    assert deciding
    assert deciding - {case.column for case in cases if case.action == "change"} == set()
