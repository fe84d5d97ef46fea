"""Reads and writes the data for decisions about access: the members of the environment-wide roles, whether SSO is disabled, and the
revoked certificates.
"""

from collections.abc import Collection, Iterable
from datetime import datetime

from sqlalchemy import insert, select, update

from ssod.access.revocation_repository import read_revocations
from ssod.core.newest import choose, find_name_holder
from ssod.core.rights import RowId, row_right
from ssod.db import schema as t
from ssod.db.applications import application_from_verdict, application_without_rights, keep_masks, select_applications
from ssod.db.changes import Change, announce_changes
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.environment import lock_and_read_environment
from ssod.db.records import AccessPolicy, Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import delete_signed_rows
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import APPLICATIONS, ROLE_MEMBERS, SSO_SWITCH, Columns

Members = dict[str, frozenset[str]]

_SELECT_SSO_SWITCH = select(t.environment.c.one, t.environment.c.disabled_at, t.environment.c.signature)


def _read_members(connection: SigningConnection) -> tuple[Members, Members]:
    """The members that count, and those that this server cannot check."""
    valid: dict[str, set[str]] = {}
    unchecked: dict[str, set[str]] = {}
    for row in connection.execute(select(t.role_member)).mappings():
        verdict = connection.signer.check(ROLE_MEMBERS, row)
        if verdict.grants or verdict.cause == "unchecked":
            (valid if verdict.grants else unchecked).setdefault(row["role"], set()).add(row["principal"])
    return {role: frozenset(each) for role, each in valid.items()}, {role: frozenset(each) for role, each in unchecked.items()}


def read_role_members(connection: SigningConnection) -> Members:
    """Raises NoKeyring if this server cannot check them."""
    members, unchecked = _read_members(connection)
    if unchecked:
        raise connection.signer.state.missing_secret_error()
    return members


def _find_lost_members(connection: SigningConnection) -> dict[RowId, int]:
    """The members that only local copies have, with their times."""
    signer, prefix = connection.signer, f"{ROLE_MEMBERS.name}/"
    named = {
        RowId(ROLE_MEMBERS.name, tuple(right.removeprefix(prefix).split("/", 1))): rank
        for right, rank in signer.lost_rights.items()
        if right.startswith(prefix)
    }
    own = signer.recall(connection, ROLE_MEMBERS, {}, is_whole_table=True)
    return {
        row: each.stamp
        for row, each in own.items()
        if each.row is not None and not signer.decisions.has_withdrawn(row_right(row), each.stamp)
    } | named


def write_role_members(
    connection: SigningConnection, role: str, desired: frozenset[str], kept_lost: Collection[str] = ()
) -> frozenset[str]:
    """Returns the earlier members. This withdraws the lost members too, except `kept_lost`. The transaction must have locked the
    environment.
    """
    columns = t.role_member.c
    before = read_role_members(connection).get(role, frozenset())
    delete_signed_rows(connection, ROLE_MEMBERS, columns.role == role, columns.principal.not_in(sorted(before & desired)))
    for row, time in _find_lost_members(connection).items():
        if row.key[0] == role and row.key[1] not in desired and row.key[1] not in kept_lost:
            connection.signer.withdraw([row_right(row)], time)
    if added := sorted(desired - before):
        connection.execute(
            insert(t.role_member), [connection.signer.sign(ROLE_MEMBERS, {"role": role, "principal": each}) for each in added]
        )
    announce_changes(connection, Change("role", name=role))
    return before


def _sso_disabled_at(connection: SigningConnection, row: Columns) -> datetime | None:
    """If no server has signed that SSO is enabled, it is disabled."""
    signer = connection.signer
    had_keyring, verdict = signer.keyring is not None, signer.check(SSO_SWITCH, row)
    if row["disabled_at"] is not None:
        return as_utc(row["disabled_at"])
    # A server without a keyring has no value to give, and reads this again when it gets one.
    return None if verdict.grants or not had_keyring else signer.state.host.utc_now()


def _read_newest_applications(
    connection: SigningConnection, names: Collection[str] | None
) -> tuple[list[Application], dict[str, int]]:
    """The applications that this server serves, and their stamps. One that it cannot check has no rights, and raises no error."""
    signer = connection.signer
    rows = {row.name: row._mapping for row in select_applications(connection, names)}
    verdicts = {name: signer.check(APPLICATIONS, row) for name, row in rows.items()}
    applications = {name: application_from_verdict(row, verdicts[name]) for name, row in rows.items()}
    stamps = {name: each.signature.signed_at for name, each in verdicts.items() if each.signature is not None}
    read = {RowId(APPLICATIONS.name, (name,)): stamps.get(name, 0) for name in (rows if names is None else names)}
    for row, known in signer.lost_rows.find(connection, APPLICATIONS, read, is_whole_table=names is None).items():
        name, served = row.key[0], choose(known, signer.decisions, find_name_holder(row, known, signer.decisions))
        stored = applications.get(name)
        if served is None or served is known.mirror:
            continue
        if served.row is None:
            if stored is not None and stored.identity == served.identity and stored.rejected is None:
                applications[name] = application_without_rights(rows[name], is_signed=True)._replace(rejected="outdated")
            continue
        newest = application_from_verdict(served.row.columns, signer.inspect(APPLICATIONS, served.row.columns))
        if stored is None or (stored.identity, stored.type) != (newest.identity, newest.type):
            newest = newest._replace(is_lost=True)
        else:  # the database still has the values of the fields that were removed
            removed = {each.name for each in stored.fields} - {each.name for each in newest.fields}
            newest = keep_masks(newest, stored)._replace(deleting=(*newest.deleting, *sorted(removed)))
        applications[name], stamps[name] = newest, served.stamp
    return list(applications.values()), stamps


class AccessRepository(Repository):
    @property
    def rights(self) -> RightsState:
        return self._database.rights

    def read_policy(self, names: Collection[str] | None = None) -> AccessPolicy:
        """Read the data for decisions about access, together with all applications, or only with those in `names`."""
        with self._database.read_only_connection() as connection:
            applications, stamps = _read_newest_applications(connection, names) if names is None or names else ([], {})
            members, unchecked = _read_members(connection)
            disabled_at = _sso_disabled_at(connection, connection.execute(_SELECT_SSO_SWITCH).mappings().one())
            return AccessPolicy(tuple(applications), members, disabled_at, read_revocations(connection), unchecked, stamps)

    def list_lost_members(self) -> list[RowId]:
        """The database may have some of them again."""
        with self._database.read_only_connection() as connection:
            return list(_find_lost_members(connection))

    def replace_role_members(self, role: str, principals: Iterable[str], kept_lost: Collection[str] = ()) -> frozenset[str]:
        """Returns the earlier members. This also deletes the rows of the role that do not count."""
        with self._database.transaction() as connection:
            connection.signer.require_keyring()
            # let two requests at the same time run one after the other
            lock_and_read_environment(connection)
            return write_role_members(connection, role, frozenset(principals), kept_lost)

    def set_sso_disabled(self, disabled_at: datetime | None) -> datetime | None:
        """Disable SSO from `disabled_at` on, unless it is disabled already. If `disabled_at` is None, enable it. Returns when SSO
        was disabled, or None if it is enabled.
        """
        with self._database.transaction() as connection:
            signer, old = connection.signer, connection.execute(_SELECT_SSO_SWITCH.with_for_update()).mappings().one()
            if disabled_at is None:
                signer.require_keyring()
            elif old["disabled_at"] is not None:
                disabled_at = as_utc(old["disabled_at"])
            connection.execute(update(t.environment).values(signer.sign(SSO_SWITCH, {**old, "disabled_at": disabled_at}, old)))
            announce_changes(connection, Change("sso"))
            return disabled_at
