"""Drops the rows of a local copy that were changed outside ssod. Re-encrypts the others, so that a prune takes nothing from it."""

from collections.abc import AsyncIterator, Callable, Collection

from ssod.core.copy_notes import UNREAD, Note
from ssod.core.crypto.keyring import Keyring
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import COPIED_TABLES
from ssod.db.signing.whole_rows import check_known, keep_valid_row, key_ids_of, re_encrypt_row
from ssod.local_copy.backlog import Scope
from ssod.local_copy.copy import LocalCopy
from ssod.local_copy.updater import ROWS_PER_PAGE
from ssod.node.context import ServiceBase, ServiceContext


class FileCheck(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy) -> None:
        super().__init__(context)
        self._copy = copy
        self._warn = context.warn

    async def check_all(self, keyring_to_encrypt: Callable[[], Keyring | None]) -> AsyncIterator[None]:
        """Yields after each page."""
        copy, damaged, pruned = self._copy, 0, self._node.pruned_key_ids
        for table in COPIED_TABLES:
            after = None
            while rows := await copy.run(copy.file.list_followed, table, "", after, ROWS_PER_PAGE):
                before, checked = await copy.run(self._check_rows, rows, keyring_to_encrypt())
                await copy.save({row: each for row, each in checked.items() if each != before[row]})
                if dropped := [state.row for row, each in checked.items() if (state := before[row].state) and not each.state]:
                    damaged += sum(each is None or key_ids_of(each).isdisjoint(pruned) for each in dropped)
                    copy.backlog.add_scopes(Scope(table))
                if len(checked) == len(rows) < ROWS_PER_PAGE:
                    break
                after = list(checked)[-1]
                yield
        if damaged:
            self._warn(f"{damaged} rows of the local copy {copy.file.path} were changed outside ssod, and are read again")

    def _check_rows(self, rows: Collection[RowId], keyring: Keyring | None) -> tuple[dict[RowId, Note], dict[RowId, Note]]:
        """Returns the notes of the first rows, before and after the check."""
        signer, notes, checked = RowSigner(self._node.rights), self._copy.file.load(rows), {}

        def check(row: RowId, state: RowState) -> RowState | None:
            if keyring is None or state.row is None or key_ids_of(state.row) <= {keyring.current.id}:
                return check_known(signer, row, state)
            if keep_valid_row(signer, row, state).row is None:
                return check_known(signer, row, state)
            return state._replace(row=re_encrypt_row(row, state.row, keyring, self._random))

        for row, note in notes.items():
            losses = tuple(each._replace(state=state) for each in note.losses if (state := check(row, each.state)))
            checked[row] = note._replace(state=note.state and check(row, note.state), losses=losses)
            if note.state is not None and checked[row].state is None:
                checked[row] = checked[row]._replace(is_stale=True, fingerprint=UNREAD)
        return notes, checked
