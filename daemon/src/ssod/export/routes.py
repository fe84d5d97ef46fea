"""Routes for exporting and importing the whole store, with ciphertexts instead of values."""

from ssod.api.handler import Request
from ssod.api.route_spec import DRY_RUN_PARAMETER, WRITE_ERRORS, QueryParameter
from ssod.api.routing import RouteGroup, route
from ssod.core.limits import MAX_IMPORT_BODY_BYTES
from ssod.errors import ImportRefused, InvalidValue, RowNotTrusted
from ssod.export.document import ImportRequest, StorePage
from ssod.export.exporter import StoreExporter
from ssod.export.importer import StoreImporter
from ssod.schemas.export import Imported

EXPORT_CURSOR_PARAMETER = QueryParameter("after", str, "The `next` of the page before; the first page without it.")
REPLACE_PARAMETER = QueryParameter("replace", bool, "Replace entries that exist and are different, instead of refusing them.")
WITH_OLD_PASSWORDS_PARAMETER = QueryParameter("with_old_passwords", bool, "Also take passwords that were changed or destroyed.")
WITH_RIGHTS_PARAMETER = QueryParameter("with_rights", bool, "Also give the rights in the export, even those that were taken away.")


class ExportRoutes(RouteGroup):
    def __init__(self, exporter: StoreExporter, importer: StoreImporter) -> None:
        self._exporter = exporter
        self._importer = importer

    @route(
        "GET",
        "/v1/export",
        "Export a page of the store, with ciphertexts in place of values",
        "export store",
        query=(EXPORT_CURSOR_PARAMETER,),
        problems=(InvalidValue, RowNotTrusted),
    )
    async def export(self, request: Request) -> StorePage:
        return await self._exporter.export_page(request.call, request.query.get("after"))

    @route(
        "POST",
        "/v1/import",
        "Import an exported store: all entries, or none",
        "import store",
        query=(DRY_RUN_PARAMETER, REPLACE_PARAMETER, WITH_RIGHTS_PARAMETER, WITH_OLD_PASSWORDS_PARAMETER),
        problems=(ImportRefused, *WRITE_ERRORS),
        max_body_bytes=MAX_IMPORT_BODY_BYTES,
    )
    async def import_store(self, request: Request, body: ImportRequest) -> Imported:
        return await self._importer.import_store(
            request.call,
            body,
            replace=request.query_flag("replace"),
            dry_run=request.query_flag("dry_run"),
            with_rights=request.query_flag("with_rights"),
            with_old_passwords=request.query_flag("with_old_passwords"),
        )
