"""Lists the tables whose rows are signed: which columns a signature covers, and which rights a row has."""

import hashlib
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Any, NamedTuple

import msgspec
from sqlalchemy import ColumnElement, LargeBinary, Table, func

from ssod.core.crypto.envelope import KEY_ID_BYTES, CiphertextPlace
from ssod.core.crypto.places import config_place, credential_place
from ssod.core.ha.ledger import format_ledger_time
from ssod.core.lost_rows import ROLES
from ssod.core.rights import RowId, identity_right, row_right, source_right
from ssod.core.row_states import Effect
from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.schemas.applications import Flags

# A row by the names of its columns.
Columns = Mapping[Any, Any]
# The encrypted values of a configuration or mapping, by field.
Envelopes = Mapping[str, bytes]
# Values of one configuration or mapping that are decrypted already, by field and envelope.
Plaintexts = Mapping[tuple[str, bytes], bytes]

PRINCIPAL_COLUMNS = ("administrators", "users")
HISTORY_COLUMNS = ("history_versions", "history_days", "created_at")
# The flags of an application that decide who gets credentials, each with the value that allows more.
PERMISSIVE_FLAGS = {"tickets_allowed": True, "tickets_validated": False, "tickets_single_use": False}

_encode_sorted = msgspec.json.Encoder(order="sorted").encode


class ValueTable(NamedTuple):
    table: Table
    place: Callable[[str, str, str], CiphertextPlace]


@dataclass(frozen=True, eq=False)
class SignedTable:
    """A signature covers the primary key and `columns`. `rights` returns the rights of a row that a server can withdraw, and gets
    the row's own right. Configurations and mappings have `values`, and no rights, because there are too many for the ledger.
    """

    table: Table
    columns: tuple[str, ...]
    rights: Callable[[str, Columns], Iterator[str]] | None = None
    values: ValueTable | None = None
    # The columns that were added later, in one group for each migration. The signature covers the groups up to the last one that
    # has a value, so that earlier signatures stay valid.
    optional_columns: tuple[tuple[str, ...], ...] = ()

    @cached_property
    def name(self) -> str:
        return str(self.table.name)  # SQLAlchemy's subclass of str cannot be written as JSON

    @cached_property
    def column_names(self) -> list[str]:
        return [str(each.name) for each in self.table.c]

    @cached_property
    def key_columns(self) -> list[str]:
        return [str(name) for name in self.table.primary_key.columns.keys()]  # noqa: SIM118  not a dict

    @cached_property
    def signed_columns(self) -> tuple[str, ...]:
        return sum(self.optional_columns, self.columns)

    @property
    def signing_key_id(self) -> ColumnElement[bytes]:
        """The key id in the envelope of the signature."""
        return func.substr(self.table.c.signature, 2, KEY_ID_BYTES, type_=LargeBinary)

    def row_id(self, row: Columns) -> RowId:
        return RowId(self.name, tuple([str(row[name]) for name in self.key_columns]))

    def application_of(self, row: Columns) -> str:
        """The application whose hold stops a change of this row."""
        return str(row["name"] if self.table is t.application else row.get("application", ROLES))

    def effect_of(self, row: Columns, claimed: Effect) -> Effect:
        """The effect of the change that has written this row. Only its writer knows whether that was partial."""
        if row.get("disabled_at") is not None or row.get("disabled_by_user") or row.get("disabled_by_administrator"):
            return "disabled"
        return "whole" if claimed == "whole" or self.values is None else "partial"

    def rights_of(self, row: Columns) -> frozenset[str]:
        return frozenset(self.rights(row_right(self.row_id(row)), row)) if self.rights is not None else frozenset()

    def renewable_rights(self, row: Columns) -> frozenset[str]:
        """The rights whose withdrawal ends if this row grants them again. An application, a grant or a server with the same name
        may be a different one, so its earlier rows stay void.
        """
        is_only_a_right = self.table in (t.role_member, t.environment)
        return self.rights_of(row) - (frozenset() if is_only_a_right else {row_right(self.row_id(row))})

    def hash_content(self, row: Columns) -> bytes:
        content = [format_ledger_time(as_utc(each)) if isinstance(each := row[name], datetime) else each for name in self.columns]
        if self.optional_columns:
            groups = [[row.get(name) for name in group] for group in self.optional_columns]
            while groups and all(each is None for each in groups[-1]):
                groups.pop()
            content += [each for group in groups for each in group]
        try:
            return hashlib.sha256(_encode_sorted(content)).digest()
        except UnicodeEncodeError:  # JSON can have half a character, and no server writes that
            return b""


def detail_right(own_right: str, column: str, item: str) -> str:
    return f"{own_right}/{column}/{item}"


def _own_right(own_right: str, _row: Columns) -> Iterator[str]:
    yield own_right


def _sso_rights(own_right: str, row: Columns) -> Iterator[str]:
    if row["disabled_at"] is None:
        yield own_right


def _application_rights(own_right: str, row: Columns) -> Iterator[str]:
    yield from (own_right, detail_right(own_right, "type", row["type"]))
    yield identity_right(RowId("application", (row["name"],)), row.get("created_at") or 0)
    if row["enabled"]:
        yield f"{own_right}/enabled"
    flags = msgspec.structs.asdict(Flags()) | row["flags"]
    yield from (detail_right(own_right, "flags", flag) for flag, value in PERMISSIVE_FLAGS.items() if flags[flag] == value)
    yield from (detail_right(own_right, "unmasked", field["name"]) for field in row["fields"] if not field.get("masked"))
    yield from (detail_right(own_right, column, principal) for column in PRINCIPAL_COLUMNS for principal in row[column])


def _unit_grant_rights(own_right: str, row: Columns) -> Iterator[str]:
    yield from (own_right, source_right(own_right, row))


SSO_SWITCH = SignedTable(t.environment, ("disabled_at",), _sso_rights)
SERVERS = SignedTable(t.server, ("address", "may_become_master", "enrolled_at"), _own_right)
# Only revoked certificates are signed. A revocation counts even without a signature, because it grants nothing.
REVOCATIONS = SignedTable(t.certificate, ("name", "expires_at", "revoked_at"))
ROLE_MEMBERS = SignedTable(t.role_member, (), _own_right)
APPLICATIONS = SignedTable(
    t.application,
    ("description", "contact", "enabled", *PRINCIPAL_COLUMNS, "fields", "type", "flags"),
    _application_rights,
    optional_columns=(HISTORY_COLUMNS,),
)
UNIT_GRANTS = SignedTable(t.unit_credential, ("application", "config", "field"), _unit_grant_rights)
CONFIGS = SignedTable(t.config, (), values=ValueTable(t.config_value, config_place))
MAPPINGS = SignedTable(
    t.mapping,
    ("external_id", "position", "disabled_by_user", "disabled_by_administrator"),
    values=ValueTable(t.mapping_value, credential_place),
)

SMALL_TABLES = (SSO_SWITCH, SERVERS, REVOCATIONS, ROLE_MEMBERS, APPLICATIONS, UNIT_GRANTS)
LARGE_TABLES = (CONFIGS, MAPPINGS)
# The tables whose changes are numbered. An application comes before its data. The ledger has what matters of the others.
RECORDED_TABLES = (SSO_SWITCH, ROLE_MEMBERS, APPLICATIONS, CONFIGS, MAPPINGS, UNIT_GRANTS)
COPIED_TABLES = (SERVERS, SSO_SWITCH, ROLE_MEMBERS, APPLICATIONS, UNIT_GRANTS, *LARGE_TABLES)
SIGNED_TABLES = {each.name: each for each in (*SMALL_TABLES, *LARGE_TABLES)}
