"""Serves the paths `metadata` of the KV engines: the lists of configurations, and the versions and settings of each one."""

from contextlib import suppress

from ssod.api.app import Request
from ssod.api.route_spec import OPEN_TO_ANYBODY, QueryParameter
from ssod.api.routing import route
from ssod.applications.configs import ConfigService
from ssod.applications.service import ApplicationService
from ssod.db.records import ConfigEntry
from ssod.errors import ApplicationNotFound, ConfigNotFound, DatabaseUnavailable, MalformedRequest, OpenBaoFeatureNotSupported
from ssod.openbao import schemas
from ssod.openbao.kv_engine import KvEngineRoutes
from ssod.openbao.parameters import QueryFlag, openbao_answer, query_count, query_flag
from ssod.schemas.base import format_timestamp

KV_LIST_PARAMETERS = (
    QueryParameter("list", QueryFlag, "List one level, as the method LIST does."),
    QueryParameter("scan", QueryFlag, "List all levels, as the method SCAN does."),
    QueryParameter("after", str, "List only the names that sort after this one."),
    QueryParameter("limit", int, "List at most this many names; 0 for all."),
)


class OpenBaoKvMetadataRoutes(KvEngineRoutes):
    def __init__(self, applications: ApplicationService, configs: ConfigService) -> None:
        self._applications = applications
        self._configs = configs

    @route(
        "GET",
        "/v1/secret/metadata",
        "List the applications that the caller may see, as folders",
        OPEN_TO_ANYBODY,
        query=KV_LIST_PARAMETERS,
        problems=(ConfigNotFound, DatabaseUnavailable),
    )
    async def list_applications(self, request: Request) -> schemas.Answer[schemas.Keys]:
        folders = sorted(f"{each.name}/" for each in await self._applications.list_visible(request.call.caller))
        return _list_answer(request, await self._scan(request, folders) if query_flag(request, "scan") else folders)

    async def _scan(self, request: Request, folders: list[str]) -> list[str]:
        """The paths of the configurations in these folders. Only the folders of the requested page are read."""
        after, limit = request.query.get("after", ""), query_count(request, "limit")
        paths: list[str] = []
        for folder in folders:
            if 0 < limit <= len(paths):
                break
            if folder > after or after.startswith(folder):
                with suppress(ApplicationNotFound):  # it was deleted a moment ago
                    paths += [folder + name for name in await self._names(request, folder[:-1]) if folder + name > after]
        return paths

    @route(
        "GET",
        "/v1/kv/{application}/metadata",
        "List the configurations of an application",
        "list configuration",
        query=KV_LIST_PARAMETERS,
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def list_configurations(self, request: Request) -> schemas.Answer[schemas.Keys]:
        return _list_answer(request, await self._names(request, request.path[0]))

    async def _names(self, request: Request, application: str) -> list[str]:
        return [each.name for each in await self._configs.list_configs(request.call, application)]

    @route(
        "GET",
        "/v1/kv/{application}/metadata/{config}",
        "Show the version of a configuration",
        "list configuration",
        query=KV_LIST_PARAMETERS,
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def show_metadata(self, request: Request) -> schemas.Answer[schemas.SecretMetadata] | schemas.Answer[schemas.Keys]:
        entry = await require_config_entry(self._configs, request)
        if query_flag(request, "list") or query_flag(request, "scan"):
            return _list_answer(request, [])  # a configuration has nothing below it
        time = format_timestamp(entry.updated_at)
        versions = {str(entry.version): schemas.VersionTimes(time)}
        return openbao_answer(request, schemas.SecretMetadata(entry.version, entry.version, time, time, versions))

    @route(
        "POST",
        "/v1/kv/{application}/metadata/{config}",
        "Accept the settings that every configuration has, and refuse others",
        "list configuration",
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def accept_default_metadata(self, request: Request, body: schemas.MetadataBody) -> None:
        """Accept settings that change nothing. Terraform sends back the settings that it has read when it changes a secret."""
        if (
            body.max_versions not in {None, 0, 1, "0", "1"}
            or not {body.cas_required, body.metadata_cas_required} <= {None, False, "false"}
            or body.delete_version_after not in {None, 0, "0", "0s"}
            or body.custom_metadata
            or body.metadata_cas is not None
        ):
            raise OpenBaoFeatureNotSupported(
                "a configuration has one version and no settings",
                next_step=f"leave out {', '.join(body.__struct_fields__)}",
            )
        await require_config_entry(self._configs, request)


async def require_config_entry(configs: ConfigService, request: Request) -> ConfigEntry:
    application, name = request.path
    for each in await configs.list_configs(request.call, application):
        if each.name == name:
            return each
    raise ConfigNotFound(f"application {application} has no configuration {name!r}", next_step="list them")


def _list_answer(request: Request, keys: list[str]) -> schemas.Answer[schemas.Keys]:
    """The requested page. In OpenBao, an empty list is absent, but an empty scan is not."""
    is_list, is_scan = query_flag(request, "list"), query_flag(request, "scan")
    if is_list and is_scan:
        raise MalformedRequest("list and scan exclude each other", next_step="leave one of them out")
    after = request.query.get("after", "")
    page = sorted(key for key in keys if key > after)[: query_count(request, "limit") or None]
    if not page and not is_scan:
        raise ConfigNotFound("there is nothing below this path")
    return openbao_answer(request, schemas.Keys(page))
