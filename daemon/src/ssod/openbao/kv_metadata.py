"""Serves the paths `metadata` of the KV engines: the lists of configurations, and the versions and settings of each one."""

from contextlib import suppress

from ssod.api.handler import Request
from ssod.api.route_spec import OPEN_TO_ANYBODY, QueryParameter
from ssod.api.routing import route
from ssod.applications.config_reader import ConfigReader
from ssod.applications.config_repository import config_not_found_error
from ssod.applications.service import ApplicationService
from ssod.core.durations import format_timestamp
from ssod.core.history import ABSENT_STATES, Version
from ssod.db.clock import from_microseconds
from ssod.errors import ApplicationNotFound, ConfigNotFound, DatabaseUnavailable, MalformedRequest, OpenBaoFeatureNotSupported
from ssod.history.service import EntryHistory, HistoryService
from ssod.openbao import schemas
from ssod.openbao.kv_engine import KvEngineRoutes
from ssod.openbao.parameters import QueryFlag, openbao_answer, query_count, query_flag

KV_LIST_PARAMETERS = (
    QueryParameter("list", QueryFlag, "List one level, as the method LIST does."),
    QueryParameter("scan", QueryFlag, "List all levels, as the method SCAN does."),
    QueryParameter("after", str, "List only the names that sort after this one."),
    QueryParameter("limit", int, "List at most this many names; 0 for all."),
)


class OpenBaoKvMetadataRoutes(KvEngineRoutes):
    def __init__(self, applications: ApplicationService, configs: ConfigReader, history: HistoryService) -> None:
        self._applications = applications
        self._configs = configs
        self._history = history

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
        """As in OpenBao, a deleted secret stays in the list while it has a version."""
        current = {each.name for each in await self._configs.list_configs(request.call, application)}
        return list(current.union(await self._history.deleted_config_names(request.call, application)))

    @route(
        "GET",
        "/v1/kv/{application}/metadata/{config}",
        "Show the versions of a configuration",
        "list configuration",
        query=KV_LIST_PARAMETERS[:2],
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def show_metadata(self, request: Request) -> schemas.Answer[schemas.SecretMetadata]:
        history = await self._require_history(request)
        if query_flag(request, "list") or query_flag(request, "scan"):
            raise ConfigNotFound("a configuration has nothing below it")
        versions = {each.number: version_times(each) for each in reversed(listed_versions(history))}
        # For the current version, give the same time as a read does.
        if time := await self._configs.find_time_of_version(request.call, history.application, history.entry.name, history.current):
            versions[history.current].created_time = format_timestamp(time)
        oldest, newest = min(versions), max(versions)
        metadata = schemas.SecretMetadata(
            current_version=history.versions[0].number,
            # In OpenBao, this is 0 until the limit is reached.
            oldest_version=0 if oldest == 1 and newest < history.application.history.versions else oldest,
            created_time=versions[oldest].created_time,
            updated_time=versions[newest].created_time,
            versions={str(number): times for number, times in versions.items()},
        )
        return openbao_answer(request, metadata)

    @route(
        "POST",
        "/v1/kv/{application}/metadata/{config}",
        "Accept the settings that every configuration has, and refuse others",
        "list configuration",
        problems=(ApplicationNotFound, ConfigNotFound),
    )
    async def accept_default_metadata(self, request: Request, body: schemas.MetadataBody) -> None:
        """Accept settings that change nothing. Terraform sends back the settings that it has read when it changes a secret. It may
        have read `max_versions: 1` from an earlier release.
        """
        application = (await self._require_history(request)).application
        if not body.changes_nothing(1, application.history.versions):
            raise OpenBaoFeatureNotSupported(
                "a configuration has no settings of its own",
                next_step=f"leave them out; the number of versions is `history` of application {application.name}",
            )

    async def _require_history(self, request: Request) -> EntryHistory:
        history = await self._history.config_versions(request.call, *request.path)
        if not listed_versions(history):
            raise config_not_found_error(*request.path)
        return history


def listed_versions(history: EntryHistory) -> list[Version]:
    """The versions that clients see, newest first. A secret whose versions are all destroyed or expired is absent."""
    versions = [each for each in history.versions if each.state not in ABSENT_STATES]
    return versions if any(each.state != "destroyed" for each in versions) else []


def version_times(version: Version) -> schemas.VersionTimes:
    """Clients need a time, so an unknown one is the year 1970. For them, an unreadable version is a destroyed one."""
    return schemas.VersionTimes(
        created_time=format_timestamp(from_microseconds(version.written.made_at if version.written else 0)),
        deletion_time=format_timestamp(from_microseconds(version.deleted.made_at)) if version.deleted else "",
        destroyed=version.state in {"destroyed", "unreadable"},
    )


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
