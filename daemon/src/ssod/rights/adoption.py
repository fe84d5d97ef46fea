"""Lets an administrator sign the rows that no server has signed, for example those of an earlier version."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

import msgspec

from ssod.common.ports import Call
from ssod.db.applications import is_well_formed_application
from ssod.db.pagination import Key
from ssod.db.signing.rows import InspectedRow
from ssod.db.signing.tables import APPLICATIONS, SIGNED_TABLES, SSO_SWITCH, Columns, SignedTable
from ssod.errors import MSGSPEC_DECODE_ERRORS, InvalidValue
from ssod.node.context import ServiceBase, ServiceContext
from ssod.rights.repository import RightsRepository
from ssod.schemas.rights import AdoptedRows, RejectedRow

ADOPTION_PAGE_ROWS = 1000

_TABLES = list(SIGNED_TABLES.values())


class _Cursor(NamedTuple):
    """The number of a table, and the last key in it. The key is empty at the beginning of the table."""

    table: int
    key: Key


class AdoptionService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: RightsRepository) -> None:
        super().__init__(context)
        self._repository = repository

    async def adopt_page(self, call: Call, after: str | None, *, dry_run: bool) -> AdoptedRows:
        """Check the next page, and sign the rows that fail. Raises InvalidValue, NoKeyring."""
        permit = self._authorizer.authorize(call, "manage roles", audit="later", may_be_held=dry_run)
        cursor = _Cursor(0, ()) if after is None else _parse_cursor(after)
        keyring, table = self._node.keyring_for_decryption(), _TABLES[cursor.table]
        page = await self._executor(self._repository.check_page, table, cursor.key or None, ADOPTION_PAGE_ROWS)
        rows = page.failed if dry_run else select_adoptable(table, page.failed)
        if rows and not dry_run:
            self._node.view.lost_changes.raise_if_secret_retired(keyring)
            # There may be a million configurations and mappings, so a page of them gets one line.
            names = ["/".join(table.row_id(each.row).key) for each in rows]
            for subject in [f"{len(rows)} from {names[0]} to {names[-1]}"] if table.values else names:
                permit.audit("adopt row", f"{table.name} {subject}", keyring.current.id.hex())
            rows = await self._executor(self._repository.adopt, table, rows)
            if table.values is None:
                await self._node_sync.sync_and_wait()
                await self._policy.reload()
        following = _Cursor(cursor.table, page.last) if page.last is not None else _Cursor(cursor.table + 1, ())
        text = msgspec.json.encode(following).decode() if following.table < len(_TABLES) else None
        return AdoptedRows(checked=page.checked, rows=[rejected_row_answer(table, each) for each in rows], next=text)


def select_adoptable(table: SignedTable, failed: Iterable[InspectedRow]) -> list[InspectedRow]:
    """Leave out an application that ssod cannot read. It must be written again or deleted."""
    return [each for each in failed if table is not APPLICATIONS or is_well_formed_application(each.row)]


def _parse_cursor(text: str) -> _Cursor:
    try:
        cursor = msgspec.json.decode(text, type=_Cursor)
    except (*MSGSPEC_DECODE_ERRORS, UnicodeError):
        cursor = _Cursor(-1, ())
    table = _TABLES[cursor.table] if 0 <= cursor.table < len(_TABLES) else None
    if table is None or (cursor.key and (table is SSO_SWITCH or len(cursor.key) != len(table.key_columns))):
        raise InvalidValue("`after` is not a valid position", next_step="give the `next` of the page before")
    return cursor


def rejected_row_answer(table: SignedTable, failed: InspectedRow) -> RejectedRow:
    row, cause = table.row_id(failed.row), failed.verdict.cause or "unchecked"
    grants = [each.encode(errors="replace").decode() for each in _describe_grants(row.table, failed.row)]
    return RejectedRow(table=row.table, name="/".join(row.key), cause=cause, grants=grants)


def _describe_grants(table: str, row: Columns) -> Iterator[str]:
    match table:
        case "environment":
            yield "SSO is enabled" if row["disabled_at"] is None else "SSO is disabled"
        case "server":
            yield f"gets the keyring at {row['address']}"
            if row["may_become_master"]:
                yield "may become master"
        case "certificate":
            yield f"the certificate of {row['name']} is revoked"
        case "role_member":
            yield f"{row['principal']} has the role {row['role']}"
        case "unit_credential":
            yield f"{row['unit']} gets {row['application']}/{row['config']}/{row['field']} as {row['credential']}"
        case "application":
            yield f"{'enabled' if row['enabled'] else 'disabled'}, of the type {row['type']}"
            if isinstance(flags := row["flags"], dict) and flags.get("tickets_allowed"):
                yield f"allows tickets{'' if flags.get('tickets_validated', True) else ', and does not validate them'}"
            for kind, principals in (("administrator", row["administrators"]), ("user", row["users"])):
                # A forged row may have any JSON here, and ssod would take each item of it for a principal.
                yield from (f"{kind} {each}" for each in (principals if isinstance(principals, Iterable) else [principals]))
