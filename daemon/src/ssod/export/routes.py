"""Routes for exporting and importing the whole store, with ciphertexts instead of values."""

from __future__ import annotations

from ssod.api.app import Request, Route
from ssod.api.bodies import body_as
from ssod.api.response import Response, answer
from ssod.api.route_spec import DRY_RUN, STORING, Description, Query
from ssod.core.limits import SEALED_BODY_BYTES
from ssod.errors import ImportRefused, InvalidValue
from ssod.export.document import Imported, Store, StorePage
from ssod.export.exporter import StoreExport
from ssod.export.importer import StoreImport

AFTER = Query("after", str, "The `next` of the page before; the first page without it.")


class StoreRoutes:
    def __init__(self, store_export: StoreExport, store_import: StoreImport) -> None:
        self._export = store_export
        self._import = store_import
        self._import_body = body_as(Store)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/export",
                self.export,
                Description(
                    "Export a page of the store, with ciphertexts in place of values",
                    "export store",
                    StorePage,
                    query=(AFTER,),
                    problems=(InvalidValue,),
                ),
            ),
            Route(
                "POST",
                "/v1/import",
                self.take,
                Description(
                    "Import an exported store: all entries, or none",
                    "import store",
                    Imported,
                    Store,
                    query=(DRY_RUN,),
                    problems=(ImportRefused, *STORING),
                    body_bytes=SEALED_BODY_BYTES,
                ),
            ),
        ]

    async def export(self, request: Request) -> Response:
        return answer(await self._export.page(request.call, request.query.get("after")))

    async def take(self, request: Request) -> Response:
        store = self._import_body(request.body)
        return answer(await self._import.take(request.call, store, dry_run=request.flag("dry_run")))
