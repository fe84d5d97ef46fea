"""Finds values that pass their escape, and that the program would still read differently. The name of the file tells its format.

Such a value is refused. So each reason says what to write instead.
"""

import os
import re
import shlex
from typing import Literal, NamedTuple

from ssod.deliveries.escapes import NOT_IN_ENV_QUOTES, Place

Format = Literal["pgpass", "compose", "yaml", "properties", "systemd", "nginx", "env", "shell", "json", "toml", "xml", "php", ""]


class _Format(NamedTuple):
    """`dest` finds the file's name. Each named group of `blocks` finds a part of a template that has a syntax of its own."""

    dest: str
    advice: str
    blocks: str = ""


class _Syntax(NamedTuple):
    """In these `formats` and `places`, the reader takes `text` for syntax, unless one of the `safe_escapes` has written it.

    `places` matches the name of the block, followed by the open quote. Both may be empty.
    """

    formats: str
    places: str
    text: str
    safe_escapes: str = ""


_USE_JSON = 'Use "...|json", with one pair of double quotes'
_USE_ENV = "Use |env or |shell, without quotes"
_YAML_BLOCK = r"[:-] +[|>][-+1-9]*[ \t]*(?:#[^\n]*)?\r?\n(?P<literal>( +)[^\n]*(?:\n\2[^\n]*|\n *\r?$)*)"
_HERE_DOCUMENT = r"""(?<!<)<<-? *(?:['"\\](\w+)[^\n]*\n(?P<literal>.*?)^\t*\1$|(\w+)[^\n]*\n(?P<here>.*?)^\t*\3$)"""
_UNIT_LINE = r"(?:\\\n|[^\n])*"
_FORMATS: dict[Format, _Format] = {
    "pgpass": _Format(r"/([^/]*\.)?pgpass(\.conf)?$", "Use |pgpass"),
    "compose": _Format(r"/((docker|podman)-)?compose([.-][^/]*)?\.ya?ml$", "Use |env in a file that env_file names", _YAML_BLOCK),
    "yaml": _Format(r"\.ya?ml$", _USE_JSON, _YAML_BLOCK),
    "properties": _Format(r"\.properties$", "Use |properties"),
    "systemd": _Format(
        r"/systemd/(system|user)(\.control)?/([^/]*\.d/[^/]*\.conf|[^/]*\.(service|socket|mount))$",
        "Use |env or |url in a file that EnvironmentFile= names, or deliver a credential",
        rf"^[ \t]*(?:Environment=(?P<words>{_UNIT_LINE})|Exec\w+=(?P<command>{_UNIT_LINE})|(?P<literal>(?:[#;]|SetCred)[^\n]*))",
    ),
    "nginx": _Format(r"/(nginx|openresty)(/.*)?\.conf$|/nginx/(sites-\w+|snippets)/", 'Use "...|nginx"'),
    "env": _Format(r"\.env$|/\.env\.(?!(sh|bash|json|toml|xml|php)$)[^/]*$", _USE_ENV),
    "shell": _Format(
        r"\.(sh|bash|bashrc)$|^/etc/(default/|sysconfig/|profile$|bashrc$)|/\.(profile|bash_profile|zshrc|zshenv|zprofile|envrc)$",
        f"{_USE_ENV}. In a here-document, quote the delimiter, as in <<'END'",
        _HERE_DOCUMENT,
    ),
    "json": _Format(r"\.json$", _USE_JSON),
    "toml": _Format(r"\.toml$", _USE_JSON, r"'{3}(?P<literal>.*?)'{3}|\"{3}(?P<long>.*?)\"{3}"),
    "xml": _Format(r"\.xml$", "Use |xml, outside of CDATA", r"<!\[CDATA\[(?P<cdata>.*?)\]\]>|(?<=>)(?P<text>[^<]+)"),
    "php": _Format(r"\.php$", "Use rawurldecode('...|url')"),
}
_WITH_QUOTES = "compose yaml systemd nginx env shell json toml xml php"
_SYNTAX = (
    # The end of the string or the word.
    _Syntax(_WITH_QUOTES, '(words|command)?"', '"', "json nginx"),
    _Syntax(_WITH_QUOTES, "(words|command)?'", "'"),
    _Syntax("env shell", "", r"""[\s"'\\;&|<>()]|\A#""", "env shell"),
    _Syntax("systemd", "words|command", r"""[\s"']""", "shell"),
    _Syntax("toml", "(literal|long).?", "'{3}|\"{3}"),
    _Syntax("xml", "text.?|[\"']", r"[<&]|\]\]>", "xml"),
    _Syntax("xml", "cdata.?", r"\]\]>"),
    # Backslashes.
    _Syntax("compose yaml json toml", '"|long.?', r"\\", "json nginx properties"),
    _Syntax("systemd", "(words|command).?", r"\\", "json nginx properties"),
    _Syntax("env shell nginx php", '"', r"""\\([\\"'$`abefnrtvx0-7]|\Z)""", "json nginx"),
    _Syntax("nginx php", "'", r"\\(\\|\Z)"),
    _Syntax("shell", "here.?", r"\\([\\$`\n]|\Z)"),
    _Syntax("properties", ".?", r"\\", "properties"),
    # Control characters, as |json or |raw writes them.
    _Syntax("env shell", '"', r'(?<!\\)(\\\\)*\\[^\\"]', "raw xml pgpass properties"),
    _Syntax("php", '"', r"(?<!\\)(\\\\)*\\[bu]", "raw xml pgpass properties"),
    _Syntax("json", '"', r"\t"),
    # Variables and commands.
    _Syntax("env shell", '"?', r"`|\$[\w{(\[$!#?*@-]", "env shell"),
    _Syntax("shell", "here.?", r"`|\$[\w{(\[$!#?*@-]"),
    _Syntax("compose", ".*", r"\$[A-Za-z_{$]"),
    _Syntax("systemd", "(?!literal).*", r"%[A-Za-z0-9%]"),
    _Syntax("systemd", "command.?", r"\$[{$]"),
    _Syntax("nginx", ".?", r"\$", "nginx"),
    _Syntax("php", '"', r"\$[A-Za-z_{\x80-\U0010ffff]|\{\$"),
)
_PGPASS_PASSWORD_FIELD = 4
_NOT_IN_PLAIN_YAML = re.compile(r"[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028\u2029\ufffe\uffff]")
# YAML 1.1 or 1.2 reads these as a number, a date, a truth value or null, or as syntax.
_SPECIAL_IN_YAML = re.compile(
    r"[-+]?(0[xob][\da-f_]+|\.?\d[\d_.:]*(e[-+]?\d+)?|\.inf|\.nan)|\d{4}-\d\d?-\d\d?(t.*)?|y|n|yes|no|on|off|true|false|null|[-~=?]|[*!%@,].*|.*:",
    re.IGNORECASE,
)
# These are written in the same way again. A port, a ratio or a switch is meant to be read as one.
_CANONICAL_IN_YAML = re.compile(r"0|-?[1-9]\d*|true|false|\d+(\.\d+){2,}(:\d+)?|-?(0|[1-9]\d{0,8})\.(0|\d{0,3}[1-9])")


def guess_format(dest: str) -> Format:
    return next((name for name, each in _FORMATS.items() if re.search(each.dest, os.path.join("/", dest))), "")


def find_blocks(file_format: Format, text: str) -> list[tuple[range, str]]:
    """Return the offsets and the name of each block in a template."""
    matches = re.finditer(_FORMATS[file_format].blocks, text, re.DOTALL | re.MULTILINE) if file_format else ()
    return [(range(*each.span(each.lastgroup)), each.lastgroup) for each in matches if each.lastgroup]


def find_misreading(file_format: Format, escape: str, place: Place, value: str, written: str) -> str | None:
    """Return why the program may misread the text that the escape has written for the value, or None."""
    is_lines = escape == "indent" or (escape == "raw" and place.is_alone)
    is_fragment = is_lines and not place.is_whole_scalar and place.block in ("", "text")  # Its syntax is meant as syntax.
    if not is_fragment and _has_syntax(file_format, escape, place, written):
        return f"a symbol in it would be read as syntax, such as a variable or the end of a string. {_FORMATS[file_format].advice}"
    file_format = "yaml" if file_format == "compose" else file_format
    if is_lines:
        return _check_lines(file_format, escape, place, value)
    if file_format == "env" and escape == "shell" and _is_misread_in_env_file(value, place):
        return "Docker Compose and python-dotenv may not read the quotes of |shell as a shell does. Use |env"
    if escape in ("", "raw") and place.is_in_query and "+" in value:
        return "a server may read its plus sign as a space. Add |url"
    if escape in ("", "raw"):
        return _check_unescaped(file_format, escape, place, value)
    # YAML reads the single quotes of |shell too, unless the value has one.
    is_quoted = place.quote or (escape == "shell" and written == f"'{value}'" and value.isprintable())
    is_plain_yaml = file_format == "yaml" and not (is_quoted or place.block or place.is_in_url)
    return _check_unescaped(file_format, escape, place, written) if is_plain_yaml else None


def _has_syntax(file_format: Format, escape: str, place: Place, written: str) -> bool:
    if place.block == "cdata" and escape == "xml":
        return "&" in written  # CDATA has no entities.
    text = f"{written}x" if place.is_before_name else written  # A last $ or % would take the name that follows.
    return any(
        re.fullmatch(each.places, place.block + place.quote) and re.search(each.text, text)
        for each in _SYNTAX
        if file_format in each.formats.split() and escape not in each.safe_escapes.split()
    )


def _check_unescaped(file_format: Format, escape: str, place: Place, value: str) -> str | None:
    if file_format == "pgpass" and place.field_number == _PGPASS_PASSWORD_FIELD and re.search(r"[\\:]", value):
        return "libpq reads its colon or backslash as syntax. Add |pgpass"
    if (file_format, escape, place.field_number) == ("", "", _PGPASS_PASSWORD_FIELD) and ":" in value:
        return "if this is a password file of PostgreSQL, the password ends at its colon. Add |pgpass, or |raw"
    if file_format == "properties" and re.search(r"\A\s|[^\x00-\x7f]", value):
        return "Java may change its first space, or a character outside of ASCII. Add |properties"
    if file_format in ("env", "shell") and not (place.quote or place.block) and re.search("(^|:)~", value):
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
