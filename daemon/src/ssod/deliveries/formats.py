"""Finds values that pass their escape, and that the program would still read differently. The name of the file tells its format.

Such a value is refused. So each reason says what to write instead.
"""

import os
import re
import shlex
from typing import Literal

from ssod.deliveries.escapes import NOT_IN_ENV_QUOTES, Place

Format = Literal["pgpass", "yaml", "properties", "nginx", "env", "shell", ""]

_FORMATS: dict[Format, str] = {
    "pgpass": r"/([^/]*\.)?pgpass(\.conf)?$",
    "yaml": r"\.ya?ml$",
    "properties": r"\.properties$",
    "nginx": r"/(nginx|openresty)(/.*)?\.conf$|/nginx/(sites-\w+|snippets)/",
    "env": r"\.env$|/\.env\.(?!(sh|bash|json|toml)$)[^/]*$",
    "shell": r"\.(sh|bash)$|^/etc/(default|sysconfig)/",
}
_PGPASS_PASSWORD_FIELD = 4
_SPECIAL_IN_SHELL = re.compile(r"[$`\x00-\x1f\x7f-\x9f\u2028\u2029]")
_NOT_IN_PLAIN_YAML = re.compile(r"[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028\u2029\ufffe\uffff]")
# YAML 1.1 or 1.2 reads these as a number, a date, a truth value or null, or as syntax.
_SPECIAL_IN_YAML = re.compile(
    r"[-+]?(0[xob][\da-f_]+|\.?\d[\d_.:]*(e[-+]?\d+)?|\.inf|\.nan)|\d{4}-\d\d?-\d\d?(t.*)?|y|n|yes|no|on|off|true|false|null|[-~=?]|[*!%@,].*|.*:",
    re.IGNORECASE,
)
# These are written in the same way again. A port, a ratio or a switch is meant to be read as one.
_CANONICAL_IN_YAML = re.compile(r"0|-?[1-9]\d*|true|false|\d+(\.\d+){2,}(:\d+)?|-?(0|[1-9]\d{0,8})\.(0|\d{0,3}[1-9])")


def guess_format(dest: str) -> Format:
    return next((name for name, pattern in _FORMATS.items() if re.search(pattern, os.path.join("/", dest))), "")


def find_misreading(file_format: Format, escape: str, place: Place, value: str) -> str | None:
    """Return why the program may misread the value, or None."""
    if escape == "indent" or (escape == "raw" and place.is_alone):
        return _check_lines(file_format, escape, place, value)
    if escape in ("json", "raw") and (misreading := _check_syntax(file_format, escape, place, value)):
        return misreading
    if file_format == "env" and escape == "shell" and _is_misread_in_env_file(value, place):
        return "Docker Compose and python-dotenv may not read the quotes of |shell as a shell does. Use |env"
    if escape in ("", "raw") and place.is_in_query and "+" in value:
        return "a server may read its plus sign as a space. Add |url"
    return _check_unescaped(file_format, escape, place, value) if escape in ("", "raw") else None


def _check_syntax(file_format: Format, escape: str, place: Place, value: str) -> str | None:
    """Check a value with |json or |raw. Neither escape knows the syntax of a shell or of nginx."""
    if file_format == "nginx" and "$" in value:
        return "nginx may read its dollar sign as a variable. Use |nginx"
    if file_format in ("env", "shell") and place.quote != "'" and _SPECIAL_IN_SHELL.search(value):
        return "its $, ` or control character may be misread, or run as a command. Use |env or |shell, without quotes"
    if file_format in ("env", "shell", "yaml", "nginx") and _breaks_quoting(file_format, escape, place, value):
        advice = {"yaml": '"...|json"', "nginx": '"...|nginx"'}.get(file_format, "|env or |shell, without quotes")
        return f"a quote, a backslash or another symbol may end it early, and the rest is read as syntax. Use {advice}"
    return None


def _breaks_quoting(file_format: Format, escape: str, place: Place, value: str) -> bool:
    """Whether the value has a character that is syntax inside the quotes around it, or in a shell's word without quotes."""
    if not place.quote:
        return file_format in ("env", "shell") and bool(re.search(r"""[\s"'\\;&|<>()#]""", value))
    if place.quote == '"':
        return escape == "raw" and bool(re.search(r'["\\]', value))
    return "'" in value or (escape == "json" and bool(re.search(r'["\\]', value)))


def _check_unescaped(file_format: Format, escape: str, place: Place, value: str) -> str | None:
    if file_format == "pgpass" and place.field_number == _PGPASS_PASSWORD_FIELD and re.search(r"[\\:]", value):
        return "libpq reads its colon or backslash as syntax. Add |pgpass"
    if (file_format, escape, place.field_number) == ("", "", _PGPASS_PASSWORD_FIELD) and ":" in value:
        return "if this is a password file of PostgreSQL, the password ends at its colon. Add |pgpass, or |raw"
    if file_format == "properties" and re.search(r"\\|\A\s|[^\x00-\x7f]", value):
        return "Java may change its backslash, its first space, or a character outside of ASCII. Add |properties"
    if file_format in ("env", "shell") and not place.quote and re.search("(^|:)~", value):
        return "a shell may read its tilde as a home directory. Add |shell"
    if file_format == "yaml" and _is_misread_by_yaml(value, place):
        return 'YAML may not read it as this text. Write "...|json", with the double quotes'
    return None


def _is_misread_in_env_file(value: str, place: Place) -> bool:
    return bool(NOT_IN_ENV_QUOTES.search(value)) if place.is_whole_env_value else shlex.quote(value) != value


def _is_misread_by_yaml(value: str, place: Place) -> bool:
    if _NOT_IN_PLAIN_YAML.search(value) or (place.is_in_yaml_brackets and re.search(r"[,?{}\[\]]|\A:", value)):
        return True
    is_special = _SPECIAL_IN_YAML.fullmatch(value) or re.search(r"""\A\Z|\A[\s"'&|>#`{}\[\]]|\s\Z|\t|: | #|\A[-?] """, value)
    return (place.is_whole_scalar or place.is_in_yaml_brackets) and bool(is_special) and not _CANONICAL_IN_YAML.fullmatch(value)


def _check_lines(file_format: Format, escape: str, place: Place, value: str) -> str | None:
    if file_format == "yaml" and place.is_whole_scalar:  # It stands below its key, and in no block.
        return _check_unescaped(file_format, escape, place, value.removesuffix("\n"))
    _unused, *later_lines = value.removesuffix("\n").split("\n")
    leaves_block = escape == "raw" and any(each.strip() and not each.startswith(place.indent) for each in later_lines)
    if leaves_block and (place.block_header or file_format == "yaml"):
        return "its lines leave the block of YAML. Use |indent"
    if escape == "indent" and place.block_header.startswith(">") and later_lines:
        return "YAML joins the lines of this block. Begin it with | instead of >"
    if escape == "indent" and place.block_header and ("-" in place.block_header) == value.endswith("\n"):
        header = "|" if value.endswith("\n") else "|-"
        return f"YAML adds or removes its last line break. Begin the block with {header}"
    return None
