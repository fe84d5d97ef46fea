"""Goes through the table `lost_change` in batches, each in one transaction. A repair reads nothing else of the local copies."""

import os
from collections.abc import Collection

from sqlalchemy import select, tuple_

from ssod.applications.batch_delete import DELETION_START_CURSOR, DeletionCursor
from ssod.core.crypto.keyring import Keyring
from ssod.core.history import Author
from ssod.core.lost_rows import Loss, LossStatus
from ssod.core.rights import RowId
from ssod.core.withdrawal_keys import DestroyedVersion, find_notes
from ssod.core.write_back import NewerRowsChoice
from ssod.db import schema as t
from ssod.db.applications import read_applications
from ssod.db.change_records import to_pair, to_row_id
from ssod.db.database import Repository
from ssod.db.lost_changes import add_tag, read_found, write_losses
from ssod.db.signing import tables
from ssod.db.signing.tables import SignedTable
from ssod.db.signing.whole_rows import re_encrypt_row
from ssod.history.repository import Entry
from ssod.write_back.applications import write_back_definition
from ssod.write_back.batch import Batch, Report, close_losses
from ssod.write_back.entries import EntryWriteBack, destroy_again
from ssod.write_back.rights import write_back_rights, write_back_switch

# The environment is locked while a batch is written.
ROWS_PER_BATCH = 50

_L = t.lost_change.c


class WriteBackRepository(Repository):
    def list_rows(self, table: SignedTable, statuses: Collection[LossStatus], after: RowId | None) -> list[RowId]:
        """The next rows that have a lost change with one of these statuses."""
        query = select(_L.key1, _L.key2).distinct().where(_L.kind == table.name, _L.status.in_(statuses)).order_by(_L.key1, _L.key2)
        if after is not None:
            query = query.where(tuple_(_L.key1, _L.key2) > tuple_(*to_pair(after)))
        found = self._database.fetch_all(query.limit(1 if table is tables.APPLICATIONS else ROWS_PER_BATCH))
        return [to_row_id(table.name, each.key1, each.key2) for each in found]

    def decide(
        self,
        table: SignedTable,
        rows: Collection[RowId],
        choice: NewerRowsChoice,
        author: Author | None,
        earlier: Report,
    ) -> Report:
        """`earlier` is the report of the batches before. Without `author`, this is a dry run, which takes those as written."""
        cursor: DeletionCursor | None = DELETION_START_CURSOR
        while True:
            with self._database.write_transaction() if author else self._database.repeatable_read() as connection:
                batch = Batch(connection, table, rows, choice, author)
                cursor = _decide(batch, earlier, cursor or DELETION_START_CURSOR)
                if cursor is None:
                    if author is not None:
                        batch.close()
                    return batch.report

    def close_returned(self, table: SignedTable, rows: Collection[RowId]) -> None:
        """Close the lost changes that the database has again."""
        with self._database.read_only_connection() as connection:
            returned = Batch(connection, table, rows, "keep", None).returned
        if returned:
            with self._database.write_transaction() as connection:
                close_losses(connection, Batch(connection, table, returned, "keep", None).returned)

    def renew(self, table: SignedTable, rows: Collection[RowId], keyring: Keyring) -> None:
        """Encrypt the lost rows and their tags with the current secret."""

        def renew(row: RowId, loss: Loss) -> Loss:
            state = loss.state._replace(row=loss.state.row and re_encrypt_row(row, loss.state.row, keyring, os.urandom))
            return add_tag(connection.signer, row, loss._replace(state=state)) if loss.tag else loss._replace(state=state)

        with self._database.write_transaction() as connection:
            found = read_found(connection, table, rows)
            renewed = {
                row: [renew(row, one) for one in each.losses if one.status != "closed"]
                for row, each in found.items()
                if each.flaw != "unchecked"
            }
            write_losses(connection, renewed)

    def destroy_again(self, author: Author | None, only: Collection[Entry] = ()) -> dict[Entry, list[int]]:
        """Destroy the versions of `only` that the restore has brought back, and return them. Without `author`, find all."""
        noted = {(each.application, each.name) for each in find_notes(self._database.rights.withdrawals, DestroyedVersion)}
        result: dict[Entry, list[int]] = {}
        for key in sorted(each.key for each in only) if author else sorted(noted):
            with self._database.write_transaction() if author else self._database.repeatable_read() as connection:
                entry, numbers = destroy_again(connection, *key, author)
            result |= {entry: numbers} if numbers else {}
        return result


def _decide(batch: Batch, earlier: Report, cursor: DeletionCursor) -> DeletionCursor | None:
    """Returns where to continue, if the data that must move into the history needs another transaction."""
    if batch.table is tables.APPLICATIONS:
        return next((write_back_definition(batch, row, cursor) for row in list(batch.found)), None)
    names = {each.state.application for losses in batch.losses.values() for each in losses}
    stored = (each.visible_to_callers for each in read_applications(batch.connection, names))
    owners = {each.name: each for each in stored if each is not None and each.identity is not None}
    if batch.author is None:
        owners |= earlier.returning
    if batch.table is tables.SSO_SWITCH:
        write_back_switch(batch)
    elif batch.table.values is None:
        write_back_rights(batch, owners)
    else:
        EntryWriteBack(batch, owners, earlier.undone_removals).run()
    return None
