"""Reads and writes the data for decisions about access: the members of the environment-wide roles, whether SSO is disabled, and the
revoked certificates.
"""

from collections.abc import Collection, Iterable, Mapping
from datetime import datetime

from sqlalchemy import insert, select, update

from ssod.access.revocation_repository import read_revocations
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.db import schema as t
from ssod.db.applications import application_from_verdict, application_without_rights, keep_masks, select_applications
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.environment import lock_and_read_environment
from ssod.db.lost_changes import has_open_restore, read_holds
from ssod.db.lost_reads import LostRow, ReadRows, find_lost
from ssod.db.records import AccessPolicy, Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import delete_signed_rows
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import APPLICATIONS, ROLE_MEMBERS, SSO_SWITCH, Columns, SignedTable

Members = dict[str, frozenset[str]]

_SELECT_SSO_SWITCH = select(t.environment.c.one, t.environment.c.disabled_at, t.environment.c.signature)


def _check_members(signer: RowSigner, rows: Iterable[Columns]) -> tuple[Members, Members]:
    """The members that count, and those that this server cannot check."""
    valid: dict[str, set[str]] = {}
    unchecked: dict[str, set[str]] = {}
    for row in rows:
        verdict = signer.check(ROLE_MEMBERS, row)
        if verdict.grants or verdict.cause == "unchecked":
            (valid if verdict.grants else unchecked).setdefault(row["role"], set()).add(row["principal"])
    return {role: frozenset(each) for role, each in valid.items()}, {role: frozenset(each) for role, each in unchecked.items()}


def _read_member_rows(connection: SigningConnection) -> tuple[dict[RowId, Columns], dict[RowId, LostRow]]:
    rows = {ROLE_MEMBERS.row_id(each): each for each in connection.execute(select(t.role_member)).mappings()}
    return dict(rows), find_lost(connection, ROLE_MEMBERS, {row: (each, {}) for row, each in rows.items()}, is_whole_table=True)


def _read_members(connection: SigningConnection) -> tuple[Members, Members]:
    rows, lost = _read_member_rows(connection)
    return _check_members(connection.signer, (each for row, each in rows.items() if row not in lost))


def read_role_members(connection: SigningConnection) -> Members:
    """Raises NoKeyring if this server cannot check them."""
    members, unchecked = _read_members(connection)
    if unchecked:
        raise connection.signer.state.missing_secret_error()
    return members


def _find_lost_members(connection: SigningConnection) -> dict[RowId, RowState]:
    """The members that the database has lost, and that nobody has removed since."""
    return {row: each.newest for row, each in _read_member_rows(connection)[1].items() if not each.newest.is_deletion}


def write_role_members(
    connection: SigningConnection, role: str, desired: frozenset[str], kept_lost: Collection[str] = ()
) -> frozenset[str]:
    """Returns the earlier members. This withdraws the lost members too, except `kept_lost`. The transaction must have locked the
    environment.
    """
    columns = t.role_member.c
    before = read_role_members(connection).get(role, frozenset())
    delete_signed_rows(connection, ROLE_MEMBERS, columns.role == role, columns.principal.not_in(sorted(before & desired)))
    for row, lost in _find_lost_members(connection).items():
        if row.key[0] == role and row.key[1] not in desired and row.key[1] not in kept_lost:
            connection.signer.sign_after(row, lost.stamp)
            connection.signer.delete(ROLE_MEMBERS, {"role": role, "principal": row.key[1], "signature": None})
    if added := sorted(desired - before):
        connection.execute(
            insert(t.role_member), [connection.signer.sign(ROLE_MEMBERS, {"role": role, "principal": each}) for each in added]
        )
    announce_changes(connection, Change("role", name=role))
    return before


def _sso_disabled_at(signer: RowSigner, row: Columns) -> datetime | None:
    """If no server has signed that SSO is enabled, it is disabled."""
    had_keyring, verdict = signer.keyring is not None, signer.check(SSO_SWITCH, row)
    if row["disabled_at"] is not None:
        return as_utc(row["disabled_at"])
    # A server without a keyring has no value to give, and reads this again when it gets one.
    return None if verdict.grants or not had_keyring else signer.state.host.utc_now()


def _check_applications(signer: RowSigner, rows: Iterable[Columns]) -> tuple[dict[str, Application], dict[str, int]]:
    """The applications and their stamps, by name. One that this server cannot check has no rights, and raises no error."""
    verdicts = [(row, signer.check(APPLICATIONS, row)) for row in rows]
    stamps = {row["name"]: each.signature.signed_at for row, each in verdicts if each.signature is not None}
    return {row["name"]: application_from_verdict(row, each) for row, each in verdicts}, stamps


def _read_served_applications(
    connection: SigningConnection, names: Collection[str] | None
) -> tuple[dict[str, Application], dict[str, int]]:
    rows = {row.name: row._mapping for row in select_applications(connection, names)}
    read: ReadRows = {RowId(APPLICATIONS.name, (name,)): (rows[name], {}) if name in rows else None for name in (names or rows)}
    lost = find_lost(connection, APPLICATIONS, read, is_whole_table=names is None)
    applications, stamps = _check_applications(connection.signer, rows.values())
    for (_unused, (name,)), each in lost.items():
        if served := replace_by_lost(connection.signer, applications.get(name), rows.get(name), each.served):
            applications[name], stamps[name] = served, (each.served or each.newest).stamp
    return applications, stamps


def replace_by_lost(
    signer: RowSigner, stored: Application | None, row: Columns | None, lost: RowState | None
) -> Application | None:
    """The application that counts while its definition is lost. `row` is that of `stored`, and `lost` the state that is served."""
    if lost is None or lost.row is None:
        is_signed = stored is not None and stored.identity is not None
        return None if row is None else application_without_rights(row, is_signed=is_signed)._replace(rejected="outdated")
    newest = application_from_verdict(lost.row.columns, signer.inspect(APPLICATIONS, lost.row.columns))
    if stored is None or (stored.identity, stored.type) != (newest.identity, newest.type):
        return newest._replace(is_lost=True)
    removed = {each.name for each in stored.fields} - {each.name for each in newest.fields}  # the database still has their values
    return keep_masks(newest, stored)._replace(deleting=(*newest.deleting, *sorted(removed)))


def read_copied_policy(signer: RowSigner, states: Mapping[RowId, RowState]) -> AccessPolicy:
    """Like `AccessRepository.read_policy`, from the rows of a local copy. The ledger has the revocations."""

    def rows_of(table: SignedTable) -> list[Columns]:
        return [each.row.columns for row, each in states.items() if row.table == table.name and each.row is not None]

    applications, stamps = _check_applications(signer, rows_of(APPLICATIONS))
    (members, unchecked), (switch,) = _check_members(signer, rows_of(ROLE_MEMBERS)), rows_of(SSO_SWITCH)
    return AccessPolicy(tuple(applications.values()), members, _sso_disabled_at(signer, switch), (), unchecked, stamps)


class AccessRepository(Repository):
    @property
    def rights(self) -> RightsState:
        return self._database.rights

    def read_policy(self, names: Collection[str] | None = None) -> AccessPolicy:
        """Read the data for decisions about access, together with all applications, or only with those in `names`."""
        with self._database.read_only_connection() as connection:
            signer, holds = connection.signer, read_holds(connection)
            signer.state.set_cause_of_holds(is_restore=bool(holds) and has_open_restore(connection))
            if holds:  # otherwise, the next reads would not look for lost changes
                signer.state.set_holds({**signer.state.holds, **holds})
            applications, stamps = _read_served_applications(connection, names) if names is None or names else ({}, {})
            members, unchecked = _read_members(connection)
            switch = connection.execute(_SELECT_SSO_SWITCH).mappings().one()
            is_lost = bool(find_lost(connection, SSO_SWITCH, {SSO_SWITCH.row_id(switch): (switch, {})}))
            disabled_at = _sso_disabled_at(signer, switch) or (signer.state.host.utc_now() if is_lost else None)
            revoked = read_revocations(connection)
            return AccessPolicy(tuple(applications.values()), members, disabled_at, revoked, unchecked, stamps, holds)

    def list_lost_members(self) -> list[RowId]:
        with self._database.read_only_connection() as connection:
            return list(_find_lost_members(connection))

    def replace_role_members(self, role: str, principals: Iterable[str], kept_lost: Collection[str] = ()) -> frozenset[str]:
        """Returns the earlier members. This also deletes the rows of the role that do not count."""
        with self._database.transaction() as connection:
            connection.signer.require_keyring()
            # let two requests at the same time run one after the other
            lock_and_read_environment(connection)
            connection.signer.may_change_held = frozenset(principals) <= read_role_members(connection).get(role, frozenset())
            return write_role_members(connection, role, frozenset(principals), kept_lost)

    def set_sso_disabled(self, disabled_at: datetime | None) -> datetime | None:
        """Disable SSO from `disabled_at` on, unless it is disabled already. If `disabled_at` is None, enable it. Returns when SSO
        was disabled, or None if it is enabled.
        """
        with self._database.transaction() as connection:
            signer, old = connection.signer, connection.execute(_SELECT_SSO_SWITCH.with_for_update()).mappings().one()
            signer.may_change_held = disabled_at is not None
            if disabled_at is None:
                signer.require_keyring()
            elif old["disabled_at"] is not None:
                disabled_at = as_utc(old["disabled_at"])
            connection.execute(update(t.environment).values(signer.sign(SSO_SWITCH, {**old, "disabled_at": disabled_at}, old)))
            announce_changes(connection, Change("sso"))
            return disabled_at
