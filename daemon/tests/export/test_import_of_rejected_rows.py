"""An import builds on no row that is rejected, and an export continues only at a valid position."""

from __future__ import annotations

import msgspec
import pytest
from rights_fixtures import fill
from simulation import ADMIN, Host, World
from simulation_fixtures import Run
from timeline import Timeline

from ssod.db.records import UnitCredential
from ssod.errors import ImportRefused, InvalidValue, RowNotTrusted
from ssod.export.document import ImportRequest


async def export(host: Host) -> ImportRequest:
    page = msgspec.to_builtins(await host.exporter.export_page(ADMIN, None))
    assert page.pop("next") is None
    return msgspec.convert(page, ImportRequest)


@pytest.mark.parametrize(
    ("edit", "error"),
    [
        ("UPDATE config SET signature = NULL", RowNotTrusted),
        ("UPDATE mapping SET signature = NULL", RowNotTrusted),
        ("UPDATE unit_credential SET signature = NULL", RowNotTrusted),
        ("UPDATE application SET contact = 'edited' WHERE name = 'store'", ImportRefused),
    ],
)
def test_import_neither_accepts_nor_replaces_a_rejected_row(run: Run, edit: str, error: type[Exception]) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await fill(m1)
        await m1.unit_credentials.put_grant(ADMIN, UnitCredential("job.service", "key", "store", "in", "x"), dry_run=False)
        exported = msgspec.structs.replace(await export(m1), only=["store", "erp"])
        Timeline(world).sql(edit)
        with pytest.raises(error, match=r"is refused|is rejected"):
            await m1.importer.import_store(ADMIN, exported, replace=True, dry_run=False)

    run(scenario)


def test_export_continues_only_at_a_valid_position(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        await fill(m1)
        for wrong in ("text", '[-1,["a"]]', '[5,["a","b"]]', '[1,["a","b"]]', '[2,["a"]]'):
            with pytest.raises(InvalidValue, match="not a valid position"):
                await m1.exporter.export_page(ADMIN, wrong)
        pages = [await m1.exporter.export_page(ADMIN, after) for after in ('[0,["erp"]]', '[1,["sso_auditor"]]', '[2,["t",""]]')]
        counts = [(len(page.applications), len(page.roles), len(page.configs), len(page.mappings)) for page in pages]
        assert counts == [(1, 1, 1, 1), (0, 0, 1, 1), (0, 0, 0, 1)]

    run(scenario)
