"""Reports the rows that `ssoctl rights` finds or signs. There may be millions, and an attacker may have chosen their names."""

from collections import Counter
from collections.abc import Iterable

import msgspec

from ssod.cli.common.output import echo, print_json
from ssod.schemas.rights import AdoptedRows, RejectedRow

# How many rows of one table are listed for each cause. The others are only counted. A person must see every right, so the second
# limit is far above any real number of roles, servers and applications.
VALUE_TABLES = frozenset({"config", "mapping"})
MAX_LISTED_VALUES = 20
MAX_LISTED_RIGHTS = 10_000


def format_row_count(count: int) -> str:
    return f"{count:,} row{'' if count == 1 else 's'}"


def describe_row(row: RejectedRow) -> str:
    return f"{row.cause} {row.table} {row.name}"


def _identity(row: RejectedRow) -> tuple[str, ...]:
    return (row.table, row.cause, row.name, *row.grants)


def _max_listed(table: str) -> int:
    return MAX_LISTED_VALUES if table in VALUE_TABLES else MAX_LISTED_RIGHTS


class RowReport:
    """For people: lists the first rows of each table and cause, and counts the others."""

    def __init__(self) -> None:
        self.checked = 0
        self.is_complete = False
        self._counts: Counter[tuple[str, str]] = Counter()
        self._listed: dict[tuple[str, ...], RejectedRow] = {}

    @property
    def total(self) -> int:
        return self._counts.total()

    def add(self, page: AdoptedRows) -> None:
        for row in page.rows:
            self._counts[row.table, row.cause] += 1
            if self._counts[row.table, row.cause] <= _max_listed(row.table):
                self._listed[_identity(row)] = row
        self.checked += page.checked
        self.is_complete = page.next is None

    def find_unseen(self, rows: Iterable[RejectedRow]) -> list[RejectedRow]:
        """The rows that a reader of this report has not seen, neither in the list nor among the values that were only counted."""
        counted = {kind for kind, count in self._counts.items() if kind[0] in VALUE_TABLES and count > MAX_LISTED_VALUES}
        return [row for row in rows if _identity(row) not in self._listed and (row.table, row.cause) not in counted]

    def print(self, adjective: str) -> None:
        """`adjective` says what is true of the rows, such as "signed"."""
        for row in self._listed.values():
            echo(describe_row(row))
            for grant in row.grants:
                echo(f"  - {grant}")
        for (table, cause), count in self._counts.items():
            if count > _max_listed(table):
                echo(f"and {count - _max_listed(table):,} more: {cause} {table} (--json lists all)")
        echo(f"{format_row_count(self.checked)} checked{'' if self.is_complete else ' so far'}, {self.total:,} {adjective}")


class JsonRowReport(RowReport):
    """For programs: one JSON document with every row. It prints the rows when they arrive, so that they need no memory."""

    def add(self, page: AdoptedRows) -> None:
        for number, row in enumerate(page.rows, self.total):
            print_json((b", " if number else b'{"rows": [\n  ') + msgspec.json.encode(row))
        super().add(page)

    def print(self, adjective: str) -> None:
        start = "" if self.total else '{"rows": ['
        echo(f'{start}], "checked": {self.checked}, "complete": {"true" if self.is_complete else "false"}}}')
