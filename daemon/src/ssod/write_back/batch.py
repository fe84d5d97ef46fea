"""What one transaction of a repair has read, what it reports, and how it closes the lost changes."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from ssod.core.copy_notes import erase_destroyed
from ssod.core.history import Author
from ssod.core.lost_rows import Found, Loss, is_accounted_for, is_forked
from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.core.write_back import NewerRowsChoice, RowPlan, decide_status
from ssod.db.history import read_next_history_time
from ssod.db.lost_changes import add_tag, read_found, write_losses
from ssod.db.records import Application
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import SignedTable
from ssod.schemas.local_copy import NewerRows

_NOUNS = {"role_member": "role member", "config": "configuration", "unit_credential": "grant"}


def describe_row(row: RowId) -> str:
    return f"{_NOUNS.get(row.table, row.table)} {'/'.join(row.key)}"


@dataclass
class Report:
    """`lists` are the fields of NewerRows. `returning` are the applications as they are after the repair, by name.
    `undone_removals` are the fields, each with its application, whose removal is among the changes that are given up.
    """

    lists: dict[str, list[str]] = field(default_factory=dict)
    returning: dict[str, Application] = field(default_factory=dict)
    undone_removals: set[tuple[str, str]] = field(default_factory=set)

    def note(self, name: str, row: RowId, remark: str = "") -> None:
        self.lists.setdefault(name, []).append(describe_row(row) + remark)

    def note_plan(self, row: RowId, plan: RowPlan, losses: Sequence[Loss], remark: str = "") -> None:
        """A plan that gives up the lost changes is reported like `restore`, so that people see what they give up."""
        newest = losses[-1].state
        if plan.verdict == "replaced":
            self.note("written_since", row)
        elif newest.is_deletion and plan.current is not None:
            self.note("deleted", row)
        elif not newest.is_deletion:
            self.note("rows" if newest.row is not None else "outdated", row, remark)
        if plan.older:
            self.note("older", row)
        if plan.current is not None and (plan.disables or plan.current.takes_away):
            self.note("disabled", row)

    def add(self, other: "Report") -> None:
        for name, lines in other.lists.items():
            self.lists.setdefault(name, []).extend(lines)
        self.returning |= other.returning
        self.undone_removals |= other.undone_removals

    def describe(self) -> NewerRows:
        return NewerRows(**self.lists)


class Batch:
    """`losses` has the open and the kept ones of each row, oldest first. Without `author`, this is a dry run."""

    def __init__(
        self,
        connection: SigningConnection,
        table: SignedTable,
        rows: Collection[RowId],
        choice: NewerRowsChoice,
        author: Author | None,
    ) -> None:
        connection.signer.copy_rows({})
        connection.signer.skip_unseen()
        self.connection, self.table, self.author, self.report = connection, table, author, Report()
        self._choice = choice
        self.found: dict[RowId, Found] = {}
        self.losses: dict[RowId, list[Loss]] = {}
        self.choices: dict[RowId, NewerRowsChoice] = {}
        # The database has their changes again.
        self.returned: dict[RowId, list[Loss]] = {}
        decisions = connection.signer.decisions
        for row, found in read_found(connection, table, rows).items():
            waiting = [each for each in found.losses if each.status in {"open", "kept"}]
            if found.flaw == "unchecked":
                self.report.note("skipped", row, ": the master lacks the secret to check it")
            elif all(is_accounted_for(row, each.state, found, decisions) for each in waiting):
                self.returned[row] = waiting
            else:
                losses = (each._replace(state=erase_destroyed(row, each.state, decisions)) for each in waiting)
                self.found[row], self.losses[row], self.choices[row] = found, sorted(losses, key=lambda each: each.order), choice
                connection.signer.sign_after(row, max(each.order[0] for each in found.losses))

    def keep(self, row: RowId, reason: str) -> None:
        """The lost row does not fit into the database."""
        self.report.note("skipped", row, f": {reason}")
        self.choices[row] = "keep"

    def is_skipped(self, row: RowId) -> bool:
        return self.choices[row] != self._choice

    def leave_open(self, row: RowId, reason: str) -> None:
        self.report.note("skipped", row, f": {reason}")
        del self.found[row], self.losses[row], self.choices[row]

    def needs_new_stamp(self, row: RowId, state: RowState | None) -> bool:
        """Whether a server may know a later change than this one, which is to count. A kept row has the `keep` after it, even if
        the database has lost that too.
        """
        if state is not None and any(
            each.status == "kept" and each.state.stamp == state.stamp < each.rank for each in self.found[row].losses
        ):
            return True
        others = [each.state for each in self.found[row].losses] + list(filter(None, [self.found[row].stored]))
        return state is None or any(map(state.is_older_than, others))

    def close(self) -> None:
        """Call this after the rows are written. It records that they are later than the lost changes, and ends those."""
        signer, now = self.connection.signer, read_next_history_time(self.connection)
        for row, found in self.found.items():
            last = signer.changes.get(row) or found.stored
            if found.flaw is not None and row not in signer.changes:  # nobody may sign that row
                last = RowState(0, "partial")
            if self.needs_new_stamp(row, last):
                stamp = max(now, 1 + max(each.order[0] for each in found.losses))
                state = last or RowState(0, "deleted", version=max(each.state.version for each in found.losses))
                signer.record(self.table, row, state._replace(stamp=stamp, application=self.losses[row][-1].state.application))
        decided = {row: self._decide(row) for row in self.found}
        if decided:
            write_losses(self.connection, decided, read_next_history_time(self.connection))
        close_losses(self.connection, self.returned)

    def _decide(self, row: RowId) -> list[Loss]:
        signer, found, losses = self.connection.signer, self.found[row], self.losses[row]
        last, decided = signer.changes.get(row) or found.stored, []
        # `keep` keeps values. A right comes back only by a command that names it.
        choice = self.choices[row] if self.table in (tables.APPLICATIONS, *tables.LARGE_TABLES) else "discard"
        for number, loss in enumerate(losses, 1):
            is_later = loss.outranks(found.stored) or is_forked(found, losses)
            rank = last.stamp + number if last is not None and is_later else 0
            decided.append(add_tag(signer, row, loss._replace(status=decide_status(loss, choice), rank=rank)))
        return decided


def close_losses(connection: SigningConnection, losses: Mapping[RowId, Sequence[Loss]]) -> None:
    closed = {
        row: [add_tag(connection.signer, row, one._replace(status="closed")) for one in each]
        for row, each in losses.items()
        if each
    }
    if closed:
        write_losses(connection, closed)
