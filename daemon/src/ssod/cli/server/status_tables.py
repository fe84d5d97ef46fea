"""Converts the status of a server, and its list of all servers, to tables."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import TYPE_CHECKING

from ssod.cli.common.client import GET_TIMEOUT_SECONDS
from ssod.cli.common.tables import build_table, format_key_id, format_number, format_yes_no, key_value_table
from ssod.cli.server.cluster import Obstacle, lacks_quorum
from ssod.core.backups import is_backup_file_lost
from ssod.core.lost_rows import describe_holds
from ssod.core.rights import ROLLED_BACK_RUNBOOK
from ssod.schemas.local_copy import describe_copy_age
from ssod.schemas.pending import describe_forgotten_changes
from ssod.schemas.repair import Rollback
from ssod.schemas.rights import RightsStatus
from ssod.schemas.servers import Server
from ssod.schemas.snapshots import describe_loss, describe_place
from ssod.schemas.status import Environment, Sealing, Status, ThisServer, describe_way_back

if TYPE_CHECKING:
    from ssod.cli.common.table_layout import Table


def status_table(status: Status, obstacles: Sequence[Obstacle] = ()) -> Table:
    server = status.server
    database = status.database
    eligibility = "may become master" if server.may_become_master else "may not become master"
    problem = "READ-ONLY" if "read-only" in (database.detail or "") else "NOT reachable"
    reachability = "reachable" if database.reachable else problem
    rows: list[tuple[str, str | None]] = [
        ("this server", f"{server.name}, ssod {server.version}, {server.mastership}, {eligibility}"),
        ("state", server.state + (f" since {server.since}" if server.since else "")),
        ("encrypts / decrypts", f"{format_yes_no(server.can_encrypt)} / {format_yes_no(server.can_decrypt)}"),
        ("key id", server.key_id),
        ("mastership", _format_mastership_manager(server)),
        ("sealed copy", format_key_id(server.sealed_key_id, server.key_id)),
        *_sealing_status_rows(server.sealing),
        ("certificate until", _format_certificate_expiry(server)),
        ("database", ", ".join(part for part in (database.kind, reachability, database.detail) if part)),
    ]
    rows += [("CLUSTER WARNING", each.text) for each in obstacles]
    if not database.reachable and not lacks_quorum(obstacles):
        rows.append(("if it is lost", describe_way_back(database)))
    rows += _local_copy_status_rows(status)
    rows += [("SORT ORDER CHANGED", database.collation_problem)] if database.collation_problem else []
    rows += [("NOT FIT as master", reason) for reason in server.unfit]
    rows += _restore_status_rows(status)
    rows += _rights_status_rows(status.rights) + _environment_status_rows(status) + _takeover_status_rows(status)
    rows += _snapshot_status_rows(status)
    rows += [("PENDING", each) for each in describe_forgotten_changes(status.forgotten_changes)]
    rows += [("PARTLY DELETED", each) for each in status.unfinished_deletions]
    rows += [("NOT PROMOTABLE", f"{each.name}: {'; '.join(each.reasons)}") for each in status.standbys or [] if not each.fit]
    return key_value_table(rows)


def _restore_status_rows(status: Status) -> list[tuple[str, str | None]]:
    """Each server notices a restore in its own way, and all must name the same cause."""
    rollback = status.rollback or Rollback()
    lost = [*rollback.lost, *([describe_holds(status.held)] if status.held else [])]
    if status.rights and status.rights.put_back and not status.held:
        lost.append("changes of values or rights")
    rows: list[tuple[str, str | None]] = [("DATABASE HAS LOST", each) for each in lost]
    rows += [("MISSING SECRET", each) for each in rollback.missing_key_ids]
    if lost:
        master = status.server.master or "the server that is to be the master"
        rows += [("next", f"on {master}: ssoctl database repair --newer-rows restore --dry-run"), ("runbook", ROLLED_BACK_RUNBOOK)]
    return rows


def _local_copy_status_rows(status: Status) -> list[tuple[str, str | None]]:
    copy = status.local_copy
    if copy is None:
        is_off = status.database.kind == "postgresql"
        return [("without the database", "serves nothing after a start, because it keeps no local copy")] if is_off else []
    if not copy.works:
        row = "WITHOUT THE DATABASE", f"serves nothing after a start, because {copy.problem}"
    elif status.database.reachable:
        row = "without the database", f"starts, and serves {copy.configurations:,} configuration{'s' * (copy.configurations != 1)}"
    else:
        row = "without the database", f"serving the copy of {copy.current_at}; it ends at {copy.ends_at}"
    return [row, *(("LOCAL COPY", each) for each in describe_copy_age(copy))]


def _snapshot_status_rows(status: Status) -> list[tuple[str, str | None]]:
    snapshots = status.snapshots
    if snapshots is None:
        return []
    rows = [
        ("SNAPSHOT OVERDUE" if each.overdue else "snapshot", f"{each.name}: {describe_place(each)}") for each in snapshots.places
    ]
    if snapshots.loss is not None:
        rows.insert(0, ("VALUES VANISHED", f"{describe_loss(snapshots.loss)}: see docs/runbooks/values-vanished.md"))
    return [*rows] or [("snapshots", snapshots.sentence)]


def _rights_status_rows(rights: RightsStatus) -> list[tuple[str, str | None]]:
    if forged := rights.rejected - rights.put_back:
        return [("ROWS REJECTED", f"{forged:,}: see `ssoctl rights check` and docs/runbooks/rows-rejected.md")]
    return []


def has_no_takeover_candidate(status: Status) -> bool:
    """Whether there are standbys, but none would take over by itself. Only the master knows this."""
    return bool(status.standbys) and all(each.after is None for each in status.standbys or [])


def _takeover_status_rows(status: Status) -> list[tuple[str, str | None]]:
    takeovers = status.takeovers
    if takeovers is None:
        return []
    last = takeovers.last
    rows: list[tuple[str, str | None]] = [("NO TAKEOVER", reason) for reason in takeovers.prevented]
    if not rows and has_no_takeover_candidate(status):
        rows = [("NO TAKEOVER", "no standby is ready to take over")]
    if not rows:
        rows = [("takeover", f"by a standby, {takeovers.after:g} s after the master was last heard of")]
    if last is not None:
        duration = f", which took {last.seconds:.1f} s" if last.seconds is not None else ""
        rows.append(("last takeover", f"{last.at}, by {last.server} from {last.earlier}{duration}: {last.reason}"))
    return rows


def _sealing_status_rows(sealing: Sealing) -> list[tuple[str, str | None]]:
    if sealing.key is None:
        return []
    under = sealing.sealed_under
    rows: list[tuple[str, str | None]] = [
        ("sealed with", sealing.key + (f", but the copy is still sealed with {under}" if under not in {None, sealing.key} else ""))
    ]
    if sealing.cache is not None:
        cache = sealing.cache
        used = f"; IN USE without the master until {cache.used_until}" if cache.used_until else ""
        confirmed = f"confirmed by the master at {cache.vouched_at}" if cache.vouched_at else "not confirmed yet"
        rows.append(("sealed cache", f"{confirmed}, usable for {cache.max_age_seconds:.0f} s{used}"))
    reasons = [sealing.problem, sealing.cache.refusal if sealing.cache is not None else None]
    return rows + [("SEALING", reason) for reason in reasons if reason is not None]


def _format_certificate_expiry(server: ThisServer) -> str:
    validity = f"{server.certificate.days_left} days left" if server.certificate.days_left >= 0 else "EXPIRED"
    authority = server.certificate.expiring_authority
    authority_note = f" (the CA {authority})" if authority else ""
    return f"{server.certificate_expires_at}, {validity}{authority_note}{', REVOKED' if server.certificate.revoked else ''}"


def _format_mastership_manager(server: ThisServer) -> str:
    if server.promotion == "automatic":
        return "automatic: a standby takes over from a lost master"
    if server.managed_by != "cluster" or not server.may_become_master:
        return f"managed by the {server.managed_by}"
    return f"managed by the cluster, which has {'given' if server.mandate else 'not given'} it to this server"


def _environment_status_rows(status: Status) -> list[tuple[str, str | None]]:
    environment, server = status.environment, status.server
    if environment is None:
        return [("environment", "not known while the database cannot be reached")]
    disabled = [("SSO", f"DISABLED everywhere since {environment.disabled_at}")] if environment.disabled_at else []
    master = f"{environment.master or 'none'}, epoch {environment.epoch}"
    if server.epoch > environment.epoch:
        master = f"{server.master or 'none'}, epoch {server.epoch}; the restored database still says {master}"
    else:
        master += _format_since(environment.epoch_since)
    return [
        ("environment", environment.id),
        *disabled,
        ("master", master),
        ("current key id", environment.current_key_id),
        ("backup", _describe_backup(environment)),
    ]


def _describe_backup(environment: Environment) -> str:
    if is_backup_file_lost(environment.backup_file):
        file = (environment.backup_place or "").partition("; ")[0]
        return f"NOT VERIFIED: {file} is {environment.backup_file} now; run backup_secret.yml"
    if environment.backup_verified_at is None:
        return "NONE VERIFIED"
    return f"verified {environment.backup_verified_at} at {environment.backup_place or 'an unnamed place'}"


def _format_since(timestamp: str | None) -> str:
    return f", since {timestamp}" if timestamp else ""


def servers_table(servers: Iterable[Server], environment: Environment | None) -> Table:
    master, current_key_id = (environment.master, environment.current_key_id) if environment else (None, None)
    return build_table(
        ["server", "address", "role", "attached", "keyring", "sealed copy", "epoch", "version", "last heard of"],
        [
            [
                server.name,
                server.address,
                _format_server_role(server, master),
                _format_attached_state(server),
                format_key_id(server.key_id, current_key_id),
                format_key_id(server.sealed_key_id, current_key_id),
                format_number(server.epoch),
                server.version,
                server.last_seen,
            ]
            for server in servers
        ],
    )


def _format_attached_state(server: Server) -> str | None:
    """Whether a server is attached. If its last report cannot be trusted, one word that says why."""
    if server.standing in {"silent", "behind", "lost"}:
        return server.standing.upper()
    return format_yes_no(server.attached)


def stale_reports_warning(status: Status, now: datetime) -> str | None:
    """A warning if ssod could not read the reports of the servers for this status."""
    read_at = status.servers_read_at
    if read_at is None or (now - datetime.fromisoformat(read_at)).total_seconds() <= GET_TIMEOUT_SECONDS:
        return None
    return f"the reports of the servers are from {read_at}, because their table in the SSO database is locked"


def _format_server_role(server: Server, master: str | None) -> str:
    if server.name == master:
        return "master"
    return "standby" if server.may_become_master else "server"
