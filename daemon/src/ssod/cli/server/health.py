"""`ssoctl check-health`: one line and an exit code for Nagios, Icinga and similar monitoring systems."""

from __future__ import annotations

from datetime import UTC, datetime
from enum import IntEnum
from typing import Annotated, NamedTuple

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import CliError, UnexpectedResponse, Unreachable
from ssod.cli.common.output import echo
from ssod.cli.common.session import get_session
from ssod.cli.common.tables import has_no_takeover_candidate, is_silent, stale_reports_warning
from ssod.cli.fast.nagios import sanitize_output
from ssod.schemas.status import Status

# How many servers one finding names at most.
MAX_NAMES = 10


class Health(IntEnum):
    """The exit codes of monitoring plugins. This command returns no others."""

    OK = 0
    WARNING = 1
    CRITICAL = 2
    UNKNOWN = 3


class Finding(NamedTuple):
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

    It covers this server, and the others as far as this server sees them.

    Exit code 0: OK; 1: WARNING; 2: CRITICAL; 3: UNKNOWN.
    """
    try:
        status = get_session(context).client.get(api_path("status"), Status).document
    except CliError as error:
        # No answer means that ssod is down. A refusal or an unreadable answer says nothing about its state.
        is_down = isinstance(error, Unreachable) and not isinstance(error, UnexpectedResponse)
        health = Health.CRITICAL if is_down else Health.UNKNOWN
        echo(f"SSO {health.name} - {sanitize_output(error.message)}")
        raise typer.Exit(health) from None
    problems = sorted(find_problems(status, certificate_days, datetime.now(UTC)), key=lambda finding: -finding.health)
    worst = problems[0].health if problems else Health.OK
    text = "; ".join(finding.text for finding in problems) or status.server.sentence
    echo(f"SSO {worst.name} - {sanitize_output(text)} | {performance_data(status, certificate_days)}")
    raise typer.Exit(worst)


def find_problems(status: Status, certificate_days: int, now: datetime) -> list[Finding]:
    """All problems."""
    server, environment = status.server, status.environment
    problems: list[Finding] = []

    def note(health: Health, text: str) -> None:
        problems.append(Finding(health, text))

    if not server.can_encrypt or not server.can_decrypt or server.state != "attached":
        note(Health.CRITICAL if not (server.can_encrypt and server.can_decrypt) else Health.WARNING, server.sentence)
    elif server.audit_problem and (server.mastership == "active" or server.audit_problem not in server.unfit):
        note(Health.WARNING, server.audit_problem)
    if status.rollback is not None and server.can_encrypt:  # otherwise the server's sentence has it
        note(Health.CRITICAL, status.rollback.sentence)
    left = server.certificate.days_left
    if server.certificate.revoked:
        note(Health.CRITICAL, "this server's certificate is revoked: it was removed")
    elif left < certificate_days:
        authority = server.certificate.expiring_authority
        which = f"the CA {authority} of its certificate" if authority else "its certificate"
        playbook = "rotate_ca.yml" if authority else "renew_certificates.yml"
        note(Health.CRITICAL if left < 0 else Health.WARNING, f"{which} has {left} days left: run {playbook}")
    if not status.database.reachable:
        note(Health.WARNING, f"the SSO database cannot be reached: {status.database.detail or 'no detail'}")
    if environment is None:
        return problems
    if environment.current_key_id and environment.backup_verified_at is None:
        note(Health.CRITICAL, "the master secret has no verified backup: run backup_secret.yml")
    if server.unfit and server.mastership != "active":
        note(Health.WARNING, f"not fit to become the master: {'; '.join(server.unfit)}")
    if environment.disabled_at is not None:
        note(Health.WARNING, f"SSO is disabled everywhere since {environment.disabled_at}: nobody is given a value")
    if server.state == "attached" and any(each.standing == "lost" for each in status.servers or []):
        note(Health.WARNING, f"the master {environment.master} does not confirm its mastership")
    if server.mastership == "active":
        outdated = stale_reports_warning(status, now)
        texts = [outdated] if outdated else _peer_problems(status, environment.current_key_id, now)
        problems.extend(Finding(Health.WARNING, text) for text in texts)
    return problems


def _peer_problems(status: Status, key_id: str | None, now: datetime) -> list[str]:
    """The problems that the master sees on other servers. Each server reports its own problems, unless it is down."""
    texts, servers = [], status.servers or []
    silent = [each.name for each in servers if is_silent(each, now) or (each.epoch or status.server.epoch) < status.server.epoch]
    if silent:
        texts.append(f"not heard of: {_format_names(silent)}")
    other_key = [each.name for each in servers if each.name not in silent and each.key_id not in {None, key_id}]
    if other_key:
        texts.append(f"a different key id on {_format_names(other_key)}")
    standbys = [each for each in servers if each.may_become_master and each.name != status.server.name]
    if status.standbys is not None:
        is_promotable = any(each.fit for each in status.standbys)
    else:  # an older ssod does not judge its standbys
        is_promotable = any(each.name not in silent and each.sealed_key_id == key_id for each in standbys)
    if standbys and not is_promotable:
        texts.append("no standby could be promoted: `ssoctl master candidates` says why")
    elif status.takeovers is not None and status.takeovers.prevented:
        texts.extend(status.takeovers.prevented)
    elif status.takeovers is not None and has_no_takeover_candidate(status):
        texts.append("no standby would take over by itself: `ssoctl master candidates` says why")
    return texts


def _format_names(servers: list[str]) -> str:
    """Name only a few servers, so that the line is not cut off: NRPE accepts 1,024 bytes, including performance data."""
    first, more = sorted(servers)[:MAX_NAMES], len(servers) - MAX_NAMES
    return ", ".join(first) + (f" and {more} more" if more > 0 else "")


def performance_data(status: Status, certificate_days: int) -> str:
    """Performance data: name=value;warning;critical."""
    figures = [
        f"attached={int(status.server.state == 'attached')}",
        f"epoch={status.server.epoch}",
        f"certificate_days={status.server.certificate.days_left};{certificate_days}:;0:",
    ]
    if status.servers is not None:
        figures.append(f"servers={len(status.servers)}")
    return " ".join(figures)
