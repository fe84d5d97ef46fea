"""Converts documents to tables that can be pasted into a chat: complete names, and readable without colour."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

import msgspec

from ssod.cli.common.output import escape_for_terminal
from ssod.cli.common.table_layout import Table

if TYPE_CHECKING:
    from ssod.core.history import HistoryLimits
    from ssod.schemas.access import Roles
    from ssod.schemas.applications import Application, Applications, Config, Configs, UnitCredentials
    from ssod.schemas.mappings import Credentials, Mapping
    from ssod.schemas.master import Master
    from ssod.schemas.secret import Key, Rotation, Secret
    from ssod.schemas.servers import Noticed, Revocations

MASKED_PLACEHOLDER = "(masked)"
EMPTY_CELL_TEXT = "-"


def _format_cell(cell: str | None) -> str:
    return escape_for_terminal(EMPTY_CELL_TEXT if cell is None else cell)


def build_table(columns: Sequence[str], rows: Iterable[Sequence[str | None]]) -> Table:
    """A table with a heading."""
    return Table([list(map(_format_cell, row)) for row in rows], columns)


def key_value_table(rows: Iterable[tuple[str, str | None]]) -> Table:
    """A table with names on the left and values on the right."""
    return Table([(name, _format_cell(value)) for name, value in rows])


def format_yes_no(value: bool | None) -> str | None:
    return None if value is None else "yes" if value else "no"


def format_number(value: int | None) -> str | None:
    return None if value is None else str(value)


def format_key_id(key_id: str | None, current: str | None) -> str:
    """Compares complete ids. If an id is different, only its beginning is shown, so that a row fits on a terminal."""
    if key_id is None:
        return "none"
    return "current" if key_id == current else f"other: {key_id[:8]}"


def revocations_table(listing: Revocations) -> Table:
    return build_table(
        ["certificate of", "revoked", "would expire", "serial", "key"],
        [[each.name, each.revoked_at, each.expires_at, each.serial, each.key] for each in listing.revocations],
    )


def notified_servers_table(servers: Iterable[Noticed]) -> Table:
    return build_table(
        ["server", "reachable", "attached", "key id", "epoch", "seconds", "detail"],
        [
            [
                server.name,
                format_yes_no(server.reachable),
                format_yes_no(server.attached),
                server.key_id,
                format_number(server.epoch),
                None if server.seconds is None else f"{server.seconds:.2f}",
                server.detail,
            ]
            for server in servers
        ],
    )


def master_table(master: Master) -> Table:
    return key_value_table(
        [
            ("master", master.master or "none"),
            ("epoch", format_number(master.epoch)),
            ("this server", f"{master.this_server}, {master.mastership}"),
            ("may become master", format_yes_no(master.may_become_master)),
            ("managed by", "automatic takeover" if master.promotion == "automatic" else master.managed_by),
        ]
    )


def secret_table(secret: Secret) -> Table:
    backup = secret.backup
    return key_value_table(
        [
            ("environment", secret.environment_id),
            ("current key id", secret.current_key_id or "none: not generated yet"),
            ("generated", secret.generated_at),
            ("epoch", format_number(secret.epoch)),
            ("sealed copy here", format_key_id(secret.sealed_key_id, secret.current_key_id)),
            (
                "backup",
                f"{format_key_id(backup.key_id, secret.current_key_id)}, verified {backup.verified_at} at {backup.place or 'an unnamed place'}"
                if backup
                else "NONE VERIFIED",
            ),
        ]
    )


def rotation_table(rotation: Rotation) -> Table:
    next_key = rotation.next
    backed_up = "verified backup" if next_key and next_key.backup else "NO VERIFIED BACKUP YET"
    newest = "next" if next_key else "current"
    return key_value_table(
        [
            ("current key id", rotation.current_key_id or "none: not generated yet"),
            ("next key id", f"{next_key.key_id}, {backed_up}" if next_key else "none: no rotation is being prepared"),
            *([("REMOVED SERVER", f"may have the {newest} secret: rotate to replace it")] if rotation.predates_removal else []),
            *((f"values under {key}", f"{count:,}") for key, count in rotation.values.items()),
            *((f"old versions under {key}", f"{count:,}") for key, count in rotation.old_versions.items()),
            ("to re-encrypt", f"{rotation.left:,} values" if rotation.left else "nothing"),
        ]
    )


def key_ids_table(keys: Iterable[Key], held_key_ids: Iterable[str]) -> Table:
    held_ids = set(held_key_ids)
    return build_table(
        ["key id", "state", "created", "retired", "held here"],
        [[key.key_id, key.state, key.created_at, key.retired_at or "-", format_yes_no(key.key_id in held_ids)] for key in keys],
    )


def applications_table(listing: Applications) -> Table:
    return build_table(
        ["application", "type", "enabled", "fields", "version", "description"],
        [
            [
                application.name,
                application.type,
                "PARTLY DELETED" if application.unfinished_deletion else format_yes_no(application.enabled),
                _format_field_names(application),
                format_number(application.version),
                application.description,
            ]
            for application in listing.applications
        ],
    )


def application_table(application: Application) -> Table:
    return key_value_table(
        [
            ("application", application.name),
            *([("PARTLY DELETED", application.unfinished_deletion)] if application.unfinished_deletion else []),
            ("description", application.description),
            ("contact", application.contact),
            ("type", application.type),
            ("enabled", format_yes_no(application.enabled)),
            ("administrators", ", ".join(application.administrators)),
            ("users", ", ".join(application.users)),
            ("fields", _format_field_names(application)),
            (
                "flags",
                ", ".join(f"{name} {_format_flag(value)}" for name, value in msgspec.structs.asdict(application.flags).items()),
            ),
            ("history", f"keeps {describe_limits(application.history)}"),
            ("version", format_number(application.version)),
        ]
    )


def describe_limits(limits: HistoryLimits) -> str:
    if not limits.versions:
        return "no old versions, and no deleted entries"
    versions = "no old versions" if limits.versions == 1 else f"the last {limits.versions} versions"
    return f"{versions}, and {f'deleted entries for {format_days(limits.days)}' if limits.days else 'no deleted entries'}"


def format_days(days: int) -> str:
    return "1 day" if days == 1 else f"{days} days"


def _format_flag(value: bool | int) -> str:
    return ("yes" if value else "no") if isinstance(value, bool) else str(value)


def roles_table(listing: Roles) -> Table:
    return build_table(
        ["role", "members", "in this server's configuration"],
        [
            [role.role, ", ".join([*role.members, *(f"{each} (lost)" for each in role.lost)]), ", ".join(role.configured)]
            for role in listing.roles
        ],
    )


def _format_field_names(application: Application) -> str:
    return ", ".join(f"{field.name} {MASKED_PLACEHOLDER}" if field.masked else field.name for field in application.fields)


def configs_table(listing: Configs) -> Table:
    return build_table(
        ["configuration", "version", "changed", "fields"],
        [[config.name, format_number(config.version), config.updated_at, ", ".join(config.fields)] for config in listing.configs],
    )


def config_table(config: Config) -> Table:
    hidden = [name for name in config.masked if name not in config.properties]
    return build_table(
        ["field", "value"],
        sorted([*config.properties.items(), *((name, MASKED_PLACEHOLDER) for name in hidden)]),
    )


def unit_credentials_table(listing: UnitCredentials) -> Table:
    return build_table(
        ["unit", "credential", "configuration", "field"],
        [[each.unit, each.credential, each.config, each.field] for each in listing.unit_credentials],
    )


def mappings_table(mappings: Iterable[Mapping]) -> Table:
    return build_table(
        ["principal", "account", "position", "enabled", "version", "fields"],
        [
            [
                m.principal,
                m.external_id,
                format_number(m.position),
                _format_mapping_enabled(m),
                format_number(m.version),
                ", ".join(m.fields),
            ]
            for m in mappings
        ],
    )


def mapping_table(mapping: Mapping) -> Table:
    return key_value_table(
        [
            ("principal", mapping.principal),
            ("account", mapping.external_id),
            ("position", format_number(mapping.position)),
            ("enabled", _format_mapping_enabled(mapping)),
            ("fields", ", ".join(mapping.fields)),
            ("key id", mapping.key_id),
            ("version", format_number(mapping.version)),
            ("changed", mapping.updated_at),
        ]
    )


def _format_mapping_enabled(mapping: Mapping) -> str:
    by = [("its user", mapping.disabled_by_user), ("an administrator", mapping.disabled_by_administrator)]
    disabled = [actor for actor, is_disabled in by if is_disabled]
    return f"no: disabled by {' and by '.join(disabled)}" if disabled else "yes"


def credentials_table(credentials: Credentials) -> Table:
    return build_table(["field", "value"], sorted(credentials.credentials.items()))
