"""`ssoctl check-health`: one line and an exit code for Nagios, Icinga and similar monitoring systems."""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from enum import IntEnum
from typing import Annotated, NamedTuple

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CliError, SsodUnreachable, UnexpectedResponse
from ssod.cli.common.output import abbreviate_list, echo
from ssod.cli.common.session import get_session
from ssod.cli.fast.nagios import sanitize_nagios_output
from ssod.cli.server.cluster import Obstacle, lacks_quorum, read_cluster_obstacles
from ssod.cli.server.status_tables import (
    has_no_takeover_candidate,
    stale_reports_warning,
)
from ssod.core.backups import describe_lost_backup_file, is_backup_file_lost
from ssod.schemas.snapshots import describe_failed_removals, describe_loss, describe_overdue
from ssod.schemas.status import Environment, Status, ThisServer, describe_copy_concerns, describe_way_back

# How many servers one finding names at most. NRPE cuts a line off after 1,024 bytes, including the performance data.
MAX_SERVERS_PER_FINDING = 10


class Health(IntEnum):
    """The exit codes of monitoring plugins. This command returns no others."""

    OK = 0
    WARNING = 1
    CRITICAL = 2
    UNKNOWN = 3


class HealthFinding(NamedTuple):
    health: Health
    text: str


def check_health(
    context: typer.Context,
    certificate_days: Annotated[
        int,
        typer.Option("--certificate-days", metavar="DAYS", min=0, help="Warn if the certificate expires within this many days."),
    ] = 21,
) -> None:
    """Report the health in one line, for Nagios or Icinga.

    It covers this server, and the others as far as this server sees them. On a member, it also covers the cluster.

    Exit code 0: OK; 1: WARNING; 2: CRITICAL; 3: UNKNOWN.
    """
    try:
        status = get_session(context).client.get(api_path("status"), Status).document
    except CliError as error:
        # No answer means that ssod is down. A refusal or an unreadable answer says nothing about its state.
        is_down = isinstance(error, SsodUnreachable) and not isinstance(error, UnexpectedResponse)
        health = Health.CRITICAL if is_down else Health.UNKNOWN
        echo(f"SSO {health.name} - {sanitize_nagios_output(error.message)}")
        raise typer.Exit(health) from None
    obstacles = read_cluster_obstacles(get_session(context), status.server)
    findings = find_health_problems(status, certificate_days, datetime.now(UTC), obstacles)
    problems = sorted(findings, key=lambda finding: -finding.health)
    worst = problems[0].health if problems else Health.OK
    text = "; ".join(finding.text for finding in problems) or status.server.sentence
    echo(f"SSO {worst.name} - {sanitize_nagios_output(text)} | {nagios_performance_data(status, certificate_days)}")
    raise typer.Exit(worst)


def find_health_problems(
    status: Status, certificate_days: int, now: datetime, obstacles: Sequence[Obstacle] = ()
) -> Iterator[HealthFinding]:
    yield from (HealthFinding(Health.CRITICAL if each.kind == "quorum" else Health.WARNING, each.text) for each in obstacles)
    yield from _local_server_findings(status)
    yield from _rights_findings(status)
    yield from _certificate_health_findings(status.server, certificate_days)
    if not status.database.reachable:
        yield HealthFinding(Health.WARNING, f"the SSO database cannot be reached: {status.database.detail or 'no detail'}")
    if not status.database.reachable and not lacks_quorum(obstacles):
        yield HealthFinding(Health.WARNING, f"if it is lost, {describe_way_back(status.database)}")
    yield from (HealthFinding(Health.WARNING, each) for each in describe_copy_concerns(status))
    if status.environment is None:
        return
    yield from _environment_health_findings(status, status.environment)
    if status.snapshots is not None and status.snapshots.loss is not None:
        yield HealthFinding(Health.WARNING, f"{describe_loss(status.snapshots.loss)}: see docs/runbooks/values-vanished.md")
    if status.database.collation_problem:
        yield HealthFinding(Health.WARNING, status.database.collation_problem)
    places = status.snapshots.places if status.snapshots is not None else []
    for concern in filter(None, (describe_overdue(places), describe_failed_removals(places))):
        yield HealthFinding(Health.WARNING, f"{concern}: see `ssoctl snapshot status`")
    if status.server.mastership == "active":
        stale = stale_reports_warning(status, now)
        texts = [stale] if stale else _find_peer_server_problems(status, status.environment.current_key_id)
        yield from (HealthFinding(Health.WARNING, text) for text in texts)


def _local_server_findings(status: Status) -> Iterator[HealthFinding]:
    server = status.server
    if not server.can_encrypt or not server.can_decrypt:
        yield HealthFinding(Health.CRITICAL, server.sentence)
    elif server.state != "attached":
        yield HealthFinding(Health.WARNING, server.sentence)
    elif server.audit_problem and (server.mastership == "active" or server.audit_problem not in server.unfit):
        yield HealthFinding(Health.WARNING, server.audit_problem)
    if server.can_encrypt and server.state == "attached":  # otherwise the server's sentence has them
        warnings = (server.memory_problem, server.snapshot_key_problem, server.slow_database)
        yield from (HealthFinding(Health.WARNING, each) for each in warnings if each)
    if status.rollback is not None and server.can_encrypt:  # otherwise the server's sentence has it
        yield HealthFinding(Health.CRITICAL, status.rollback.sentence)


def _rights_findings(status: Status) -> Iterator[HealthFinding]:
    rights = status.rights
    if rights.sentence is not None and status.server.can_encrypt:  # otherwise the server's sentence has it
        yield HealthFinding(Health.CRITICAL, rights.sentence)


def _certificate_health_findings(server: ThisServer, warning_days: int) -> Iterator[HealthFinding]:
    days_left, authority = server.certificate.days_left, server.certificate.expiring_authority
    if server.certificate.renewal_problem:
        yield HealthFinding(Health.WARNING, server.certificate.renewal_problem)
    if server.certificate.revoked:
        yield HealthFinding(Health.CRITICAL, "this server's certificate is revoked: it was removed")
    elif days_left < warning_days:
        subject = f"the CA {authority} of its certificate" if authority else "its certificate"
        playbook = "rotate_ca.yml" if authority else "renew_certificates.yml"
        yield HealthFinding(
            Health.CRITICAL if days_left < 0 else Health.WARNING, f"{subject} has {days_left} days left: run {playbook}"
        )


def _environment_health_findings(status: Status, environment: Environment) -> Iterator[HealthFinding]:
    server = status.server
    if is_backup_file_lost(environment.backup_file):
        yield HealthFinding(Health.WARNING, describe_lost_backup_file(environment.backup_file))
    elif environment.current_key_id and environment.backup_verified_at is None:
        yield HealthFinding(Health.CRITICAL, "the master secret has no verified backup: run backup_secret.yml")
    if server.unfit and server.mastership != "active":
        yield HealthFinding(Health.WARNING, f"not fit to become the master: {'; '.join(server.unfit)}")
    if environment.disabled_at is not None:
        yield HealthFinding(Health.WARNING, f"SSO is disabled everywhere since {environment.disabled_at}: nobody is given a value")
    if server.state == "attached" and any(each.standing == "lost" for each in status.servers or []):
        yield HealthFinding(Health.WARNING, f"the master {environment.master} does not confirm its mastership")


def _find_peer_server_problems(status: Status, key_id: str | None) -> Iterator[str]:
    """The problems that the master sees on other servers. Each server reports its own problems, unless it is down."""
    servers = status.servers or []
    silent = [
        each.name for each in servers if each.standing == "silent" or (each.epoch or status.server.epoch) < status.server.epoch
    ]
    if silent:
        yield f"not heard of: {abbreviate_list(sorted(silent), MAX_SERVERS_PER_FINDING)}"
    other_key = [each.name for each in servers if each.name not in silent and each.key_id not in {None, key_id}]
    if other_key:
        yield f"a different key id on {abbreviate_list(sorted(other_key), MAX_SERVERS_PER_FINDING)}"
    if status.standbys and not any(each.fit for each in status.standbys):
        yield "no standby could be promoted: `ssoctl master candidates` says why"
    elif status.takeovers is not None and status.takeovers.prevented:
        yield from status.takeovers.prevented
    elif status.takeovers is not None and has_no_takeover_candidate(status):
        yield "no standby would take over by itself: `ssoctl master candidates` says why"


def nagios_performance_data(status: Status, certificate_days: int) -> str:
    """Performance data: name=value;warning;critical."""
    figures = [
        f"attached={int(status.server.state == 'attached')}",
        f"epoch={status.server.epoch}",
        f"certificate_days={status.server.certificate.days_left};{certificate_days}:;0:",
    ]
    if status.servers is not None:
        figures.append(f"servers={len(status.servers)}")
    if status.snapshots is not None and status.snapshots.places:
        figures.append(f"unsaved={max(place.unsaved_seconds or 0 for place in status.snapshots.places):.0f}s")
    return " ".join(figures)
