"""The status page, and the document that it polls."""

from ssod.api.handler import Request
from ssod.api.response import Response
from ssod.api.route_spec import OPEN_TO_ANYBODY, Html
from ssod.api.routing import RouteGroup, route
from ssod.core.audit import AuditLine
from ssod.core.backups import describe_lost_backup_file, is_backup_file_lost
from ssod.core.durations import format_timestamp, format_unix_time
from ssod.errors import WrongHostHeader
from ssod.failover.pauses import TakeoverService
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas import page as schemas
from ssod.schemas.pending import describe_forgotten_changes
from ssod.schemas.snapshots import describe_concerns
from ssod.schemas.status import describe_copy_concerns, describe_way_back
from ssod.status.assets import STATUS_PAGE_HEADERS, STATUS_PAGE_HTML
from ssod.status.page import LastKnownEnvironment, StatusPage
from ssod.status.reporter import StatusReporter


class StatusPageRoutes(ServiceBase, RouteGroup):
    """The status page. Everybody can see it, but only callers who may read the audit log see its last lines there."""

    def __init__(self, context: ServiceContext, page: StatusPage, reporter: StatusReporter, pauses: TakeoverService) -> None:
        super().__init__(context)
        self._page = page
        self._reporter = reporter
        self._pauses = pauses

    @route("GET", "/", "The status page", OPEN_TO_ANYBODY, answer=Html, problems=(WrongHostHeader,))
    def html(self, _request: Request) -> Response:
        return Response(STATUS_PAGE_HTML, content_type=b"text/html; charset=utf-8", headers=STATUS_PAGE_HEADERS)

    @route("GET", "/v1/page", "What the status page shows", OPEN_TO_ANYBODY, problems=(WrongHostHeader,))
    async def page_data(self, request: Request) -> schemas.Page:
        status = await self._reporter.sync_and_build_status(request.call.caller)
        page, caller = self._page, request.call.caller
        audit_lines, refusal = page.recent_audit_lines(request.call)
        # Browsers ask every two seconds, so query the database only if there are candidates.
        eligible = await self._pauses.eligible_standby_names() if page.promotion_candidates() else ()
        # The concerns already name the standbys that are not attached.
        attached = {each.name for each in page.server_states() if each.state == "attached"}
        unfit = [
            f"{each.name} could not become the master: {'; '.join(each.reasons)}"
            for each in status.standbys or []
            if not each.fit and each.name in attached
        ]
        snapshots = describe_concerns(status.snapshots.places, status.snapshots.loss) if status.snapshots is not None else None
        concerns = unfit + [each for each in (snapshots, status.database.collation_problem) if each]
        concerns += describe_copy_concerns(status) + describe_forgotten_changes(status.forgotten_changes)
        concerns += status.unfinished_deletions
        if not status.database.reachable:
            concerns.append(f"if the SSO database is lost, {describe_way_back(status.database)}")
        if status.environment is not None and is_backup_file_lost(status.environment.backup_file):
            concerns.append(describe_lost_backup_file(status.environment.backup_file))
        return schemas.Page(
            now=format_timestamp(self._node.clock.now().utc),
            level=page.severity(status.server.unfit + concerns),
            status=status,
            remembered=self._last_known_environment_answer(page.last_known_environment()),
            standings=[
                schemas.Standing(each.name, each.position, each.state, each.reason, format_timestamp(each.since))
                for each in page.server_states()
            ],
            concerns=page.additional_problems() + concerns,
            next=self._node.health.next_step,
            candidates=page.promotion_candidates(eligible),
            reader=schemas.Reader(name=caller.name, refusal=refusal),
            acts=[_audit_line_answer(each) for each in audit_lines] if audit_lines is not None else None,
        )

    def _last_known_environment_answer(self, last_known: LastKnownEnvironment | None) -> schemas.Remembered | None:
        return last_known and schemas.Remembered(
            at=format_timestamp(last_known.at),
            environment=self._reporter.environment_answer(last_known.environment),
            servers=self._reporter.server_answers(),
        )


def _audit_line_answer(line: AuditLine) -> schemas.Act:
    at = format_unix_time(line.time / 1e9)
    return schemas.Act(time=at, caller=line.caller, act=line.act, object=line.subject, outcome=line.outcome)
