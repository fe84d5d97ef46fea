"""Reads and writes the grants for systemd units in the SSO database. A grant says which value a unit gets, and under which name."""

from collections.abc import Iterable, Sequence
from typing import Any

from sqlalchemy import Connection, select

from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.newest import RowState, newer_row_error
from ssod.core.rights import RowId, row_right
from ssod.core.units import unit_names_overlap
from ssod.db import schema as t
from ssod.db.database import Repository
from ssod.db.grant_writer import add_grant, add_grant_deletion, grant_from_row
from ssod.db.history import HistoryWriter
from ssod.db.records import UnitCredential
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import UNIT_GRANTS
from ssod.errors import UnitCredentialNotFound, UnitCredentialTaken


def _unit_grant_condition(unit: str, credential: str) -> Any:
    return (t.unit_credential.c.unit == unit) & (t.unit_credential.c.credential == credential)


def _grant_not_found_error(unit: str, credential: str) -> UnitCredentialNotFound:
    return UnitCredentialNotFound(f"unit {unit} is given no credential {credential}")


def _reject_conflicting_grant(connection: Connection, grant: UnitCredential) -> None:
    """Raises UnitCredentialTaken if another application has already granted this credential to the unit, to its template, or to an
    instance of it. So an application cannot replace a credential of another application.
    """
    same_prefix = t.unit_credential.c.unit.startswith(grant.unit.partition("@")[0], autoescape=True)
    others = connection.execute(
        select(t.unit_credential.c.unit).where(
            t.unit_credential.c.credential == grant.credential, t.unit_credential.c.application != grant.application, same_prefix
        )
    )
    conflict = next((unit for unit in others.scalars() if unit_names_overlap(unit, grant.unit)), None)
    if conflict is not None:
        raise UnitCredentialTaken(
            f"unit {conflict} is given credential {grant.credential} by another application",
            next_step="choose another name for the credential, or delete the other application's grant",
        )


def find_conflicting_grants(connection: SigningConnection, grants: Sequence[UnitCredential]) -> list[UnitCredential]:
    """Those that `_reject_conflicting_grant` would refuse, because of a grant that still counts."""
    query = select(t.unit_credential).where(t.unit_credential.c.credential.in_({each.credential for each in grants}))
    stored = valid_grants(connection, connection.execute(query).all())
    return [
        each
        for each in grants
        if any(
            row.credential == each.credential and row.application != each.application and unit_names_overlap(row.unit, each.unit)
            for row in stored
        )
    ]


def valid_grants(connection: SigningConnection, rows: Iterable[Any]) -> list[UnitCredential]:
    """The grants that count. Raises NoKeyring if this server cannot check one."""
    signer = connection.signer
    verdicts = [(row, signer.check(UNIT_GRANTS, row._mapping)) for row in rows]
    if any(verdict.cause == "unchecked" for _unused, verdict in verdicts):
        raise signer.state.missing_secret_error()
    return [grant_from_row(row._mapping) for row, verdict in verdicts if verdict.grants]


def _find_lost(connection: SigningConnection, application: str, unit: str, credential: str) -> RowState | None:
    """A grant of this application that only the local copy has."""
    row = RowId(UNIT_GRANTS.name, (unit, credential))
    lost = connection.signer.recall(connection, UNIT_GRANTS, {row: None}).get(row)
    return lost if lost is not None and lost.row is not None and lost.row.columns["application"] == application else None


def _withdraw_lost_sources(
    connection: SigningConnection, application: str, unit: str, credential: str, *, dry_run: bool
) -> list[UnitCredential]:
    """The lost grants of this application that the ledger names."""
    below = f"{row_right(RowId(UNIT_GRANTS.name, (unit, credential)))}/{application}"
    sources = (each.removeprefix(f"{below}/") for each in connection.signer.withdraw_lost_rights(below, dry_run=dry_run))
    return [UnitCredential(unit, credential, application, *each.rsplit("/", 1)) for each in sources]


class UnitCredentialRepository(Repository):
    def require_not_lost(self, application: str, unit: str, credential: str) -> None:
        """Whoever hears that a grant does not exist would not withdraw it. Raises RowNotTrusted."""
        with self._database.read_only_connection() as connection:
            is_named = bool(_withdraw_lost_sources(connection, application, unit, credential, dry_run=True))
            may_be_lost = is_named or connection.signer.decisions.has_unnamed_lost_rights(application)
            if may_be_lost or _find_lost(connection, application, unit, credential) is not None:
                raise newer_row_error(RowId(UNIT_GRANTS.name, (unit, credential)))

    def find(self, units: Sequence[str], credential: str) -> UnitCredential:
        """The grant of this credential to the first of `units` that has one. Raises UnitCredentialNotFound, RowNotTrusted."""
        condition = t.unit_credential.c.unit.in_(units) & (t.unit_credential.c.credential == credential)
        with self._database.read_only_connection() as connection:
            rows = connection.execute(select(t.unit_credential).where(condition))
            # Compare the names again: the database could answer with another grant, which has a valid signature.
            grants = {grant.unit: grant for grant in valid_grants(connection, rows) if grant.credential == credential}
            if (found := next((unit for unit in units if unit in grants), None)) is None:
                raise _grant_not_found_error(units[0], credential)
            # An instance whose own grant is lost must not get the value of its template.
            missing = {RowId(UNIT_GRANTS.name, (unit, credential)): None for unit in units[: units.index(found)]}
            for row, lost in connection.signer.recall(connection, UNIT_GRANTS, missing).items() if missing else ():
                if lost.row is not None and connection.signer.is_served(lost):
                    raise newer_row_error(row)
        return grants[found]

    def list_grants(self, application: str, **only: str) -> list[UnitCredential]:
        """`only` has values of other columns."""
        query = select(t.unit_credential).filter_by(application=application, **only)
        with self._database.read_only_connection() as connection:
            return valid_grants(connection, connection.execute(query.order_by(*t.unit_credential.primary_key.columns)))

    def put(self, grant: UnitCredential, author: Author = UNKNOWN_AUTHOR, *, dry_run: bool, is_undelete: bool = False) -> bool:
        """Add or change a grant. Returns whether this changes anything. Raises UnitCredentialTaken."""
        with self._database.write_transaction() as connection:
            _reject_conflicting_grant(connection, grant)
            row = connection.execute(
                select(t.unit_credential).where(_unit_grant_condition(grant.unit, grant.credential))
            ).one_or_none()
            changed = row is None or valid_grants(connection, [row]) != [grant]
            lost = _withdraw_lost_sources(connection, grant.application, grant.unit, grant.credential, dry_run=True)
            changed |= any(each != grant for each in lost)
            if changed and not dry_run:
                history = HistoryWriter(connection, author)
                add_grant(history, grant, None if row is None else row._mapping, is_undelete=is_undelete)
                history.rows.send(connection)
            return changed

    def delete(
        self, application: str, unit: str, credential: str, author: Author = UNKNOWN_AUTHOR, *, dry_run: bool
    ) -> UnitCredential:
        """Delete a grant, and return it. Raises UnitCredentialNotFound."""
        condition = _unit_grant_condition(unit, credential) & (t.unit_credential.c.application == application)
        with self._database.write_transaction() as connection:
            row = connection.execute(select(t.unit_credential).where(condition)).mappings().one_or_none()
            if row is None:
                if (lost := _find_lost(connection, application, unit, credential)) is None or lost.row is None:
                    if named := _withdraw_lost_sources(connection, application, unit, credential, dry_run=dry_run):
                        return named[0]
                    if connection.signer.decisions.has_unnamed_lost_rights(application):
                        raise newer_row_error(RowId(UNIT_GRANTS.name, (unit, credential)))
                    raise _grant_not_found_error(unit, credential)
                connection.signer.withdraw([] if dry_run else [row_right(UNIT_GRANTS.row_id(lost.row.columns))], lost.stamp)
                return grant_from_row(lost.row.columns)
            if not dry_run:
                history = HistoryWriter(connection, author)
                add_grant_deletion(history, row)
                history.rows.send(connection)
            return grant_from_row(row)
