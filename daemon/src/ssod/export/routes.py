"""Routes for exporting and importing the whole store, with ciphertexts instead of values."""

from __future__ import annotations

from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import DRY_RUN, WRITE_ERRORS, QueryParameter, RouteSpec
from ssod.core.limits import SEALED_BODY_BYTES
from ssod.errors import ImportRefused, InvalidValue
from ssod.export.document import Store, StorePage
from ssod.export.exporter import Exporter
from ssod.export.importer import Importer
from ssod.schemas.export import Imported

AFTER = QueryParameter("after", str, "The `next` of the page before; the first page without it.")


class ExportRoutes:
    def __init__(self, store_export: Exporter, store_import: Importer) -> None:
        self._export = store_export
        self._import = store_import
        self._import_body = body_decoder(Store)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/export",
                self.export,
                RouteSpec(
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
                RouteSpec(
                    "Import an exported store: all entries, or none",
                    "import store",
                    Imported,
                    Store,
                    query=(DRY_RUN,),
                    problems=(ImportRefused, *WRITE_ERRORS),
                    max_body_bytes=SEALED_BODY_BYTES,
                ),
            ),
        ]

    async def export(self, request: Request) -> Response:
        return json_response(await self._export.export_page(request.call, request.query.get("after")))

    async def take(self, request: Request) -> Response:
        store = self._import_body(request.body)
        return json_response(await self._import.import_store(request.call, store, dry_run=request.flag("dry_run")))
