"""What the signer accepts, withdraws and remembers. These decisions need no database."""

from __future__ import annotations

from typing import Any

import pytest
from keys import make_keyring, secret
from simulation import START_TIME

from ssod.core.crypto.keyring import Keyring
from ssod.core.rights import RowId, Signature, Withdrawal
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.state import MAX_REPORTED_ROWS, MAX_SEEN_ROWS, RightsState, StandaloneHost
from ssod.db.signing.tables import APPLICATIONS, CONFIGS, MAPPINGS, ROLE_MEMBERS, SERVERS, SSO_SWITCH, UNIT_GRANTS, SignedTable
from ssod.errors import NoKeyring, RowNotTrusted

Row = dict[str, Any]
KEYRING = make_keyring(1)
APPLICATION: Row = {
    "name": "app",
    "description": "",
    "contact": "",
    "enabled": True,
    "administrators": ["user:ann"],
    "users": ["user:bob"],
    "fields": [{"name": "host"}],
    "type": "group",
    "flags": {"tickets_allowed": True, "tickets_validated": False, "tickets_single_use": False},
    "history_versions": 10,
    "history_days": 30,
    "created_at": 1,
}
GRANT: Row = {"unit": "job.service", "credential": "key", "application": "app", "config": "in", "field": "password"}
MAPPING: Row = {
    "application": "app",
    "principal": "user:ann",
    "external_id": "ann",
    "position": 0,
    "disabled_by_user": True,
    "disabled_by_administrator": True,
}
SERVER: Row = {"name": "s1", "address": "s1:7443", "may_become_master": False, "enrolled_at": START_TIME}
MEMBER: Row = {"role": "sso_auditor", "principal": "user:ann"}
SWITCH: Row = {"one": 1, "disabled_at": None}
CONFIG: Row = {"application": "app", "name": "in"}


def new_state(keyring: Keyring | None = KEYRING) -> RightsState:
    return RightsState(StandaloneHost(keyring))


def write(state: RightsState, table: SignedTable, row: Row, old: Row | None = None) -> Row:
    signer = RowSigner(state)
    signed = signer.sign(table, row, old)
    signer.commit()
    return signed


def delete(state: RightsState, table: SignedTable, row: Row) -> None:
    signer = RowSigner(state)
    signer.delete(table, row)
    signer.commit()


def cause(state: RightsState, table: SignedTable, row: Row) -> str | None:
    return RowSigner(state).check(table, row).cause


def restarted(state: RightsState) -> RightsState:
    """A server keeps only the withdrawals on its disk."""
    new = new_state()
    new.withdraw(KEYRING.environment, state.withdrawals)
    return new


@pytest.mark.parametrize(
    ("table", "row"),
    [(APPLICATIONS, APPLICATION), (UNIT_GRANTS, GRANT), (MAPPINGS, MAPPING), (SERVERS, SERVER), (SSO_SWITCH, SWITCH)],
    ids=["application", "grant", "mapping", "server", "switch"],
)
def test_signature_covers_every_column(table: SignedTable, row: Row) -> None:
    signed = write(new_state(), table, row)
    assert cause(new_state(), table, signed) is None
    assert {name: cause(new_state(), table, signed | {name: "other"}) for name in row} == dict.fromkeys(row, "altered")


@pytest.mark.parametrize(
    ("table", "row", "change"),
    [
        (APPLICATIONS, APPLICATION, {"enabled": False}),
        (APPLICATIONS, APPLICATION, {"administrators": []}),
        (APPLICATIONS, APPLICATION, {"users": []}),
        (APPLICATIONS, APPLICATION, {"type": "individual"}),
        (APPLICATIONS, APPLICATION, {"fields": [{"name": "host", "masked": True}]}),
        *(
            (APPLICATIONS, APPLICATION, {"flags": APPLICATION["flags"] | {flag: not on}})
            for flag, on in APPLICATION["flags"].items()
        ),
        (UNIT_GRANTS, GRANT, {"config": "other"}),
        (UNIT_GRANTS, GRANT, {"field": "other"}),
        (SSO_SWITCH, SWITCH, {"disabled_at": START_TIME}),
    ],
)
def test_row_from_before_a_restriction_does_not_count_after_a_restart(table: SignedTable, row: Row, change: Row) -> None:
    state = new_state()
    old = write(state, table, row)
    new = write(state, table, row | change, old)
    assert [cause(restarted(state), table, each) for each in (old, new)] == ["withdrawn", None]


@pytest.mark.parametrize(
    ("table", "row", "before", "after"),
    [
        pytest.param(ROLE_MEMBERS, MEMBER, "withdrawn", None, id="member"),
        pytest.param(UNIT_GRANTS, GRANT, "withdrawn", "withdrawn", id="grant"),
        pytest.param(APPLICATIONS, APPLICATION, "withdrawn", "withdrawn", id="application"),
        pytest.param(SERVERS, SERVER, "withdrawn", "withdrawn", id="server"),
    ],
)
def test_deleted_row_counts_again_only_if_it_is_a_role_that_is_given_again(
    table: SignedTable, row: Row, before: str, after: str | None
) -> None:
    state = new_state()
    delete(state, table, old := write(state, table, row))
    assert cause(restarted(state), table, old) == before
    new = write(state, table, row)
    assert [cause(restarted(state), table, each) for each in (old, new)] == [after, None]


def test_deletion_of_an_unsigned_row_withdraws_the_real_one_that_it_has_hidden() -> None:
    real, state = write(new_state(), ROLE_MEMBERS, MEMBER), new_state()
    delete(state, ROLE_MEMBERS, real | {"signature": None})
    assert cause(restarted(state), ROLE_MEMBERS, real) == "withdrawn"


def test_older_or_deleted_value_is_refused_until_a_restore_is_accepted() -> None:
    writer, reader = new_state(), new_state()
    old = write(writer, CONFIGS, CONFIG)
    new = write(writer, CONFIGS, CONFIG, old)
    assert [cause(reader, CONFIGS, each) for each in (old, new, old, old)] == [None, None, "outdated", "outdated"]
    delete(writer, CONFIGS, new)
    with pytest.raises(RowNotTrusted):
        RowSigner(writer).require(CONFIGS, new)
    earlier_transaction = RowSigner(reader)
    reader.forget_seen()
    earlier_transaction.check(CONFIGS, new)
    assert cause(reader, CONFIGS, old) is None


def test_server_without_a_keyring_replaces_no_row_unchecked() -> None:
    with pytest.raises(NoKeyring):
        RowSigner(new_state(None)).check_to_replace(CONFIGS, write(new_state(), CONFIGS, CONFIG), {})


def test_row_that_was_seen_counts_under_a_pruned_secret_but_not_with_a_forged_signature() -> None:
    keyring = make_keyring(2, 1)
    state = new_state(keyring)
    grant, config, deleted = (
        write(new_state(), *each) for each in ((UNIT_GRANTS, GRANT), (CONFIGS, CONFIG), (ROLE_MEMBERS, MEMBER))
    )
    assert (cause(state, UNIT_GRANTS, grant), cause(state, CONFIGS, config)) == (None, None)
    assert cause(state, UNIT_GRANTS, grant | {"signature": b"forged"}) == "altered"
    state.host = StandaloneHost(keyring, pruned_key_ids=frozenset({secret(1).id}))
    rows = ((UNIT_GRANTS, grant), (UNIT_GRANTS, grant | {"field": "other"}), (CONFIGS, config), (ROLE_MEMBERS, deleted))
    assert [cause(state, *each) for each in rows] == [None, "altered", "altered", "altered"]


def test_transaction_that_may_have_failed_withdraws_but_gives_nothing_back() -> None:
    state = new_state()
    delete(state, ROLE_MEMBERS, member := write(state, ROLE_MEMBERS, MEMBER))
    grant, signer = write(state, UNIT_GRANTS, GRANT), RowSigner(state)
    signer.sign(ROLE_MEMBERS, MEMBER)
    signer.delete(UNIT_GRANTS, grant)
    signer.commit_withdrawals()
    assert (cause(state, ROLE_MEMBERS, member), cause(state, UNIT_GRANTS, grant)) == ("withdrawn", "withdrawn")


def test_older_news_does_not_end_a_withdrawal() -> None:
    state = new_state()
    for withdrawal in (Withdrawal(2, is_active=True), Withdrawal(2, is_active=False), Withdrawal(1, is_active=False)):
        state.withdraw(KEYRING.environment, {"right": withdrawal})
    assert state.withdrawals == {"right": Withdrawal(2, is_active=True)}


def test_server_remembers_only_the_rows_that_it_has_used_last() -> None:
    state = new_state()
    for number in (*range(MAX_SEEN_ROWS), 0, MAX_SEEN_ROWS):
        state.remember(RowId("config", (str(number),)), Signature(1, b"content"), 0)
    state.remember(RowId("config", ("from a bulk read",)), Signature(1, b"content"), 0, only_if_seen=True)
    names = [*map(str, range(MAX_SEEN_ROWS + 1)), "from a bulk read"]
    assert [name for name in names if state.seen(RowId("config", (name,))) is None] == ["1", "from a bulk read"]


def test_server_reports_only_a_limited_number_of_rejected_rows() -> None:
    state = new_state()
    for number in range(MAX_REPORTED_ROWS + 1):
        state.reject(RowId("config", (str(number),)), "unsigned")
    state.reject(RowId("config", ("0",)), "altered")
    assert list(state.problems.values()) == ["altered", *["unsigned"] * (MAX_REPORTED_ROWS - 1)]
