"""Signs the rows of a restored database that have no valid signature, before any server uses it."""

from collections.abc import Iterator

from ssod.db.signing.rows import InspectedRow
from ssod.db.signing.tables import SIGNED_TABLES, SignedTable
from ssod.rights.adoption import ADOPTION_PAGE_ROWS, rejected_row_answer, select_adoptable
from ssod.rights.repository import RightsRepository


def adopt_all_rows(repository: RightsRepository) -> list[str]:
    """Return one line for each adopted right. Configurations and mappings are only counted, because there may be a million."""
    lines = []
    for table in SIGNED_TABLES.values():
        adopted = _adopt_table(repository, table)
        if table.values is None:
            rows = (rejected_row_answer(table, each) for each in adopted)
            lines += [f"{row.table} {row.name} ({row.cause}): {', '.join(row.grants)}" for row in rows]
        elif count := sum(1 for _unused in adopted):
            lines.append(f"{table.name}s: {count}")
    return lines


def _adopt_table(repository: RightsRepository, table: SignedTable) -> Iterator[InspectedRow]:
    after = None
    while True:
        page = repository.check_page(table, after, ADOPTION_PAGE_ROWS)
        if rows := select_adoptable(table, page.failed):
            yield from repository.adopt(table, rows)
        if (after := page.last) is None:
            return
