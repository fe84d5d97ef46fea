"""Chooses the PostgreSQL schema for the tables of an environment. It must never choose those of another environment."""

import re
from typing import Any, NamedTuple

# The key in a connection's `info` for the name of its schema.
PG_SCHEMA_INFO_KEY = "holdfast schema"

# The function `ssod_note_roster` stores the search_path with which the tables were created.
_SEARCH_PATH_QUERY = """
SELECT setting, source, current_user::text, current_schemas(false)::text[], (
  SELECT coalesce(json_agg(json_build_array(schema.nspname, pg_get_userbyid(keys.relowner), (
      SELECT substr(proconfig[1], length('search_path=') + 1) FROM pg_proc
      WHERE pronamespace = schema.oid AND proname = 'ssod_note_roster' LIMIT 1)) ORDER BY schema.nspname), '[]')
  FROM pg_namespace schema
    JOIN pg_class keys ON keys.relnamespace = schema.oid AND keys.relname = 'master_key' AND keys.relkind = 'r'
    JOIN pg_class other ON other.relnamespace = schema.oid AND other.relname = 'alembic_version' AND other.relkind = 'r')
FROM pg_settings WHERE name = 'search_path'
"""
_SCHEMA_NAME_PATTERN = re.compile(r'"((?:[^"]|"")*)"|([^,\s]+)')
_SEARCH_PATH_OPTION_PATTERN = re.compile(r"search[_-]path=((?:\\.|\S)*)", re.IGNORECASE)
# Values of pg_settings.source: the setting is for this role, or for the whole database server.
_PG_ROLE_SETTING_SOURCES = ("user", "database user")
_PG_SERVER_SETTING_SOURCES = ("default", "configuration file", "command line")


class AmbiguousSchema(Exception):
    """Why the search_path does not say where the tables are. The message always contains the word search_path."""


class _EnvironmentSchema(NamedTuple):
    """The tables of one environment. `created_with` is a search_path, or None for very old tables."""

    schema: str
    owner: str
    created_with: str | None


class _SearchPathInfo(NamedTuple):
    """`usable` has the schemas of `path` that exist, and that the role may use."""

    path: str
    source: str
    role: str
    usable: list[str]
    environments: list[_EnvironmentSchema]

    def schemas_in_path(self, path: str) -> list[str]:
        """The schemas that a search_path names for tables, in their order. As in PostgreSQL's default, "$user" is optional."""
        names = [quoted.replace('""', '"') or plain.lower() for quoted, plain in _SCHEMA_NAME_PATTERN.findall(path)]
        own = self.role if self.role in self.usable else ""
        return [name for name in (own if each == "$user" else each for each in names) if name and not name.startswith("pg_")]

    def is_default_schema(self, schema: str) -> bool:
        """Whether a role gets this schema without any setting."""
        return schema in ("", "public", self.role)

    def first_schema(self, path: str) -> str:
        return next(iter(self.schemas_in_path(path)), "")


def select_postgres_schema(connection: Any, options: str, *, restored: bool) -> str:
    """Reduce the search_path of a new connection to the schema of its environment, and return the schema. Raises AmbiguousSchema.

    `options` is the parameter of the URL. A `restored` copy needs no search_path if it has only one environment.
    """
    requested = [re.sub(r"\\(.)", r"\1", each) for each in _SEARCH_PATH_OPTION_PATTERN.findall(options)]
    if requested:  # a pooler may have dropped it
        connection.execute("SELECT set_config('search_path', %s, false)", [requested[-1]])
    path, source, role, usable, environments = connection.execute(_SEARCH_PATH_QUERY).fetchone()
    session = _SearchPathInfo(path, source, role, usable, [_EnvironmentSchema(*each) for each in environments])
    schema = _schema_from_url(session) if requested or source == "client" else _schema_from_pg_settings(session, restored)
    connection.execute("SELECT set_config('search_path', quote_ident(%s), false)", [schema])
    return schema


def _schema_from_url(session: _SearchPathInfo) -> str:
    """Use a later schema of the path only if its tables were created with this very path. Others belong to another environment."""
    ours = [each for each in session.environments if each.created_with == session.path]
    return _find_schema_in_search_path(session, ours) or _require_first_schema(session)


def _schema_from_pg_settings(session: _SearchPathInfo, restored: bool) -> str:
    """The path comes from the role, the database or the server. An administrator may have changed it since the installation."""
    own = [each for each in session.environments if each.owner == session.role]
    if schema := _find_schema_in_search_path(session, own):
        return schema
    first = session.first_schema(session.path)
    if restored and session.is_default_schema(first) and len(session.environments) == 1:
        return session.environments[0].schema
    # Such a path is not meant for one environment. So an environment that has never named a schema keeps its tables.
    is_general = (
        not first
        or (not session.usable and session.source not in _PG_ROLE_SETTING_SOURCES)
        or (session.is_default_schema(first) and session.source in _PG_SERVER_SETTING_SOURCES)
    )
    unnamed = [each for each in own if session.is_default_schema(session.first_schema(each.created_with or ""))]
    if is_general and len(unnamed) == 1:
        return unnamed[0].schema
    if ambiguous := own if session.is_default_schema(first) else unnamed:
        raise AmbiguousSchema(
            f"this role has an SSO database in the schema {', '.join(each.schema for each in ambiguous)}, which is not in the "
            f"search_path ({session.path}): name the schema of this environment in the URL, with options=-csearch_path%3DSCHEMA"
        )
    return _require_first_schema(session)


def _find_schema_in_search_path(session: _SearchPathInfo, ours: list[_EnvironmentSchema]) -> str | None:
    """The first schema of the path if it has tables. Otherwise, a later one that has `ours`."""
    first = session.first_schema(session.path)
    allowed = {each.schema for each in session.environments if each.schema == first or each in ours}
    return next((schema for schema in session.usable if schema in allowed), None)


def _require_first_schema(session: _SearchPathInfo) -> str:
    first = session.first_schema(session.path)
    if not first:
        raise AmbiguousSchema("the search_path names no schema")
    if first not in session.usable:
        raise AmbiguousSchema(f"the search_path names the schema {first}, which does not exist, or which this role may not use")
    return first
