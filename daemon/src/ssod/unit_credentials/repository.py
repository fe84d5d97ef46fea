"""Reads and writes the grants for systemd units in the SSO database. A grant says which value a unit gets, and under which name."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from sqlalchemy import Connection, select

from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.lost_rows import lost_row_error
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.core.units import unit_names_overlap
from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.database import Repository
from ssod.db.grant_writer import add_grant, add_grant_deletion, grant_from_row
from ssod.db.history import HistoryWriter
from ssod.db.lost_reads import ReadRows, find_lost, require_nothing_lost
from ssod.db.records import UnitCredential
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.signer import RowSigner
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


def open_first_copied(
    units: Sequence[str], signer: RowSigner, states: Mapping[RowId, RowState]
) -> tuple[UnitCredential, int | None]:
    """Like `UnitCredentialRepository.find`, for the grants in a local copy. It also returns the identity of the application."""
    for state in (each for unit in units for row, each in states.items() if row.key[0] == unit):
        if state.row is not None and signer.check(UNIT_GRANTS, state.row.columns).grants:
            return grant_from_row(state.row.columns), state.identity
    raise LookupError


class UnitCredentialRepository(Repository):
    def require_not_lost(self, application: str, unit: str, credential: str) -> None:
        """Whoever hears that a grant does not exist would not withdraw it. Raises RowNotTrusted."""
        row = RowId(UNIT_GRANTS.name, (unit, credential))
        lost = find_lost(self._database, UNIT_GRANTS, {row: None}).get(row)
        if lost is not None and lost.newest.application == application and not lost.newest.is_deletion:
            raise lost_row_error(row)

    def find(self, units: Sequence[str], credential: str) -> UnitCredential:
        """The grant of this credential to the first of `units` that has one. Raises UnitCredentialNotFound, RowNotTrusted."""
        condition = t.unit_credential.c.unit.in_(units) & (t.unit_credential.c.credential == credential)
        with self._database.read_only_connection() as connection:
            rows = connection.execute(select(t.unit_credential).where(condition)).all()
            # Compare the names again: the database could answer with another grant, which has a valid signature.
            grants = {grant.unit: grant for grant in valid_grants(connection, rows) if grant.credential == credential}
            found = next((unit for unit in units if unit in grants), None)
            # An instance whose own grant is lost must not get the value of its template.
            stored: ReadRows = {UNIT_GRANTS.row_id(each._mapping): (each._mapping, {}) for each in rows}
            asked = [RowId(UNIT_GRANTS.name, (unit, credential)) for unit in units[: units.index(found) + 1 if found else None]]
            require_nothing_lost(connection, UNIT_GRANTS, {row: stored.get(row) for row in asked})
        if found is None:
            raise _grant_not_found_error(units[0], credential)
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
            signer, row_id = connection.signer, RowId(UNIT_GRANTS.name, (unit, credential))
            row = connection.execute(select(t.unit_credential).where(condition)).mappings().one_or_none()
            signer.may_change_held, lost = (
                True,
                find_lost(connection, UNIT_GRANTS, {row_id: None if row is None else (row, {})}).get(row_id),
            )
            signer.sign_after(row_id, lost.newest.stamp if lost is not None else 0)
            if row is not None:
                if not dry_run:
                    history = HistoryWriter(connection, author)
                    add_grant_deletion(history, row)
                    history.rows.send(connection)
                return grant_from_row(row)
            if lost is None or lost.newest.row is None or lost.newest.application != application:
                raise _grant_not_found_error(unit, credential)
            if not dry_run:  # the database has lost it
                signer.delete(UNIT_GRANTS, lost.newest.row.columns)
                announce_changes(connection, Change("unit-credential", application, f"{unit}/{credential}"))
            return grant_from_row(lost.newest.row.columns)
