# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides what the role database gives a PostgreSQL: its settings, its rules for logins, and the SSO database. It reads nothing."""

from __future__ import annotations

import re
import typing as t

DATABASE, OWNER, MAP = "sso", "ssod", "sso"
BLOCK_BEGIN, BLOCK_END = "# BEGIN holdfast.sso", "# END holdfast.sso"
# The settings that ssod relies on. They override those of PostgreSQL as a whole.
SESSION = {
    "default_transaction_isolation": "read committed",
    "default_transaction_read_only": "off",
    "synchronous_commit": "on",
    "idle_session_timeout": "0",
    "idle_in_transaction_session_timeout": "0",
    "lock_timeout": "0",
    "statement_timeout": "0",
    "search_path": "public",
}
DATABASE_QUERY = f"""SELECT json_build_object(
  'role', (SELECT json_build_object('may_log_in', rolcanlogin, 'settings', rolconfig,
             'has_other_rights', rolsuper OR rolcreatedb OR rolcreaterole OR rolreplication OR rolbypassrls)
           FROM pg_roles WHERE rolname = '{OWNER}'),
  'database', (SELECT json_build_object('owner', pg_get_userbyid(datdba), 'encoding', pg_encoding_to_char(encoding),
                 'is_public', has_database_privilege('public', oid, 'CREATE, CONNECT, TEMPORARY'))
               FROM pg_database WHERE datname = '{DATABASE}'))"""  # noqa: S608  only constants


def list_settings(*, listen: str, port: int, max_connections: int, tls: str) -> dict[str, str]:
    return {
        "listen_addresses": listen,
        "port": str(port),
        "max_connections": str(max_connections),
        "ssl": "on",
        "ssl_cert_file": f"{tls}/server.pem",
        "ssl_key_file": f"{tls}/server.key",
        "ssl_ca_file": f"{tls}/ca.pem",
        "ssl_min_protocol_version": "TLSv1.3",
    }


def format_settings(settings: t.Mapping[str, str]) -> str:
    lines = ["{} = '{}'\n".format(name, value.replace("'", "''")) for name, value in settings.items()]
    return "# Ansible managed\n# The SSO database: TLS 1.3 with certificates of the environment's CA.\n" + "".join(lines)


def format_revoked_setting(path: str) -> str:
    return f"# Written by holdfast.sso: the certificates of servers that were removed.\nssl_crl_file = '{path}'\n"


def list_rules(addresses: t.Iterable[str]) -> list[str]:
    """For pg_hba.conf. The last two refuse all other access, so that no later line can allow a password for this database."""
    allowed = [f"hostssl {DATABASE} {OWNER} {address} cert map={MAP}" for address in addresses]
    return [*allowed, f"host {DATABASE} all all reject", f"host all {OWNER} all reject"]


def list_logins(servers: t.Iterable[str]) -> list[str]:
    """For pg_ident.conf."""
    return [f'{MAP} "{name}" {OWNER}' for name in sorted(set(servers), key=lambda name: (name.lower(), name))]


def read_logins(text: str) -> set[str]:
    """The servers in our block of pg_ident.conf."""
    return {line.split('"')[1] for line in read_block(text) or () if line.count('"') == 2}


def read_block(text: str) -> list[str] | None:
    """The lines between our markers."""
    lines = text.split("\n")
    if lines.count(BLOCK_BEGIN) != 1 or lines.count(BLOCK_END) != 1:
        return None
    return lines[lines.index(BLOCK_BEGIN) + 1 : lines.index(BLOCK_END)]


def with_block(text: str, lines: t.Sequence[str], *, at_top: bool) -> str:
    """The text with exactly these lines between our markers. A block keeps its place, and a new one is the first or the last."""
    if read_block(text) == list(lines):
        return text
    marker = f"(?:{re.escape(BLOCK_BEGIN)}|{re.escape(BLOCK_END)})\n"
    ended = text if text.endswith("\n") or not text else f"{text}\n"
    parts = re.split(f"(?m)^{re.escape(BLOCK_BEGIN)}\n(?:(?!{marker}).*\n)*{re.escape(BLOCK_END)}\n", ended)
    if len(parts) == 1 and at_top:
        parts.insert(0, "")
    before, *after = (re.sub(f"(?m)^{marker}", "", each) for each in parts)
    return before + "\n".join([BLOCK_BEGIN, *lines, BLOCK_END, ""]) + "".join(after)


def encoding_errors(found: t.Mapping[str, t.Any]) -> list[str]:
    """PostgreSQL cannot change the encoding of a database. `found` is the answer to DATABASE_QUERY."""
    if found["database"] is None or found["database"]["encoding"] == "UTF8":
        return []
    return [f"the database {DATABASE} exists with the encoding {found['database']['encoding']}, and ssod needs UTF8: rename it, or drop it if nobody needs it"]


def list_statements(found: t.Mapping[str, t.Any]) -> list[str]:
    """What the SSO database and its owner still need. `found` is the answer to DATABASE_QUERY."""
    role, database, statements = found["role"], found["database"], []
    if role is None:
        statements.append(f"CREATE ROLE {OWNER} LOGIN")
    elif role["has_other_rights"] or not role["may_log_in"]:
        statements.append(f"ALTER ROLE {OWNER} LOGIN NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION NOBYPASSRLS")
    present = (role or {}).get("settings") or ()
    statements += [f"ALTER ROLE {OWNER} SET {name} TO '{value}'" for name, value in SESSION.items() if f"{name}={value}" not in present]
    if database is None:
        # The sort order of C never changes, so no upgrade of the operating system damages an index. With ICU, the locale would not decide it.
        statements.append(f"CREATE DATABASE {DATABASE} OWNER {OWNER} TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C' LOCALE_PROVIDER libc")
    elif database["owner"] != OWNER:
        statements.append(f"ALTER DATABASE {DATABASE} OWNER TO {OWNER}")
    if database is None or database["is_public"]:
        statements.append(f"REVOKE ALL ON DATABASE {DATABASE} FROM PUBLIC")
    return statements
