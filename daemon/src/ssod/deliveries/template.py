"""Fills the placeholders of a template, such as `@sso(billing/db/password)` or `@sso(billing/db/password|json)`.

It refuses a value that could end its place in the file, and so add settings of its own. It also refuses one that the
program may misread.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.escapes import ESCAPE_NAMES, ESCAPES, DoesNotFit, Place
from ssod.deliveries.formats import Format, find_blocks, find_misreading, guess_format

_NAME = r"[A-Za-z0-9][A-Za-z0-9._-]*"
_PLACEHOLDER = re.compile(rf"@sso\([ \t]*({_NAME})/({_NAME})/({_NAME})[ \t]*(?:\|[ \t]*(\w+)[ \t]*)?\)")
# Also matches likely typing errors, but not an address such as root@sso.example.com or user@sso:8080/a/b.
_PLACEHOLDER_START = re.compile(rf"@[ \t]*sso[ \t]*\(|@sso[ \t]*[\[{{<][ \t]*{_NAME}/|(?<![\w@])sso\([ \t]*{_NAME}/", re.IGNORECASE)
_SYNTAX = re.compile(r"""://|[\s"'\\:?]""")
_YAML_BLOCK_HEADER = re.compile(r"[:-] +([|>][-+1-9]*)[ \t]*(?:#.*)?\r?$")
_YAML_SCALAR_START = re.compile(r"(?::|(?<!\S)-)[ \t]+(?:&\S+[ \t]+)?$")
_YAML_COMMENT = re.compile(r"(?<!\S)#.*")
_YAML_SCALAR_END = re.compile(r"[ \t]*\r?$|[ \t]+#")
# A quoted text, a comment, a bracket, or the @ of a placeholder. A bracket within a word, as in a[0], opens nothing.
_YAML_TOKEN = re.compile(r"""(?<![^\s\[{,:])(?:"(?:\\.|[^"\\])*"?|'(?:''|[^'])*'?|[\[{])|(?<!\S)#.*|[\]}@]""")
_ENV_LINE = re.compile(rf"[ \t]*(export[ \t]+)?[\w.-]+={_PLACEHOLDER.pattern}([ \t]+#[^@]*|\s*)")
_NAME_START = re.compile(r"[\w{(\[$%]|@sso\(")
_NGINX_DOLLAR = re.compile(r"^[^\S\n]*geo\s+\$sso_dollar\b", re.MULTILINE)

Values = Mapping["ConfigName", Mapping[str, str]]


class ConfigName(NamedTuple):
    application: str
    name: str

    def __str__(self) -> str:
        return f"{self.application}/{self.name}"

    def describe_absence(self) -> str:
        return (
            f"there is no configuration {self}. Next: check the name. If it was deleted by mistake, run"
            f" `ssoctl config undelete {' '.join(self)}`. Otherwise, create it"
        )


@dataclass(frozen=True)
class Placeholder:
    """`escape` is empty if the placeholder names none."""

    config: ConfigName
    field: str
    escape: str
    line: int
    place: Place

    def fill(self, properties: Mapping[str, str], file_format: Format) -> bytes:
        if (value := properties.get(self.field)) is None:
            raise DeliveryError(self.describe_missing_field(properties))
        try:
            written = ESCAPES[self.escape](value, self.place)
            if isinstance(written, str) and (misreading := find_misreading(file_format, self.escape, self.place, value, written)):
                raise DoesNotFit(misreading)
        except DoesNotFit as reason:
            raise DeliveryError(f"the value of {self.config}/{self.field} does not fit into line {self.line}: {reason}") from None
        return written.encode() if isinstance(written, str) else written

    def describe_missing_field(self, fields: Iterable[str]) -> str:
        words = " ".join(self.config)
        return (
            f"line {self.line}: {self.config} has no value for {self.field}, only for {', '.join(fields) or 'no field'}. Next: check"
            f" the name. If the field was removed by mistake, run `ssoctl config rollback {words}`. Otherwise, give it a value"
        )


@dataclass(frozen=True)
class Template:
    parts: tuple[str | Placeholder, ...]
    file_format: Format

    @property
    def placeholders(self) -> list[Placeholder]:
        return [part for part in self.parts if isinstance(part, Placeholder)]

    @property
    def configs(self) -> list[ConfigName]:
        return sorted({each.config for each in self.placeholders})

    def render(self, values: Values) -> bytes:
        """`values` has one version of each configuration. Raises DeliveryError."""
        parts = (
            part.encode() if isinstance(part, str) else part.fill(values[part.config], self.file_format) for part in self.parts
        )
        if not (content := b"".join(parts)).strip():
            raise DeliveryError("the file would be empty. Next: give the field a value")
        return content


class _LineScanner:
    """Follows the quotes, URLs and colons in the text of one line. It reads each character once."""

    def __init__(self) -> None:
        self.quote = ""
        self.is_in_url = self.is_in_query = False
        self.colons = 0
        self._has_other_syntax = False

    def read(self, text: str) -> None:
        """A placeholder follows the text."""
        escaped = -1
        for match in _SYNTAX.finditer(text):
            mark, is_escaped = match[0], match.start() == escaped
            if mark == "\\" and not is_escaped and self.quote != "'":
                escaped = match.end()
            elif mark in "\"'" and not is_escaped and self.quote in ("", mark):
                self.quote = "" if self.quote else mark
            self.colons += mark == ":" and not is_escaped
            self._has_other_syntax |= mark.isspace() or mark in "\"'" or mark == "://"
            self.is_in_url = mark == "://" or (self.is_in_url and not mark.isspace() and mark not in "\"'")
            self.is_in_query = self.is_in_url and (self.is_in_query or mark == "?")

    @property
    def field_number(self) -> int:
        return 0 if self._has_other_syntax else self.colons


def _find_in_yaml_brackets(text: str) -> Iterator[set[int]]:
    """For each line, yield the columns of the placeholders that stand in {...} or [...], without quotes."""
    depth = 0
    for line in text.split("\n"):
        columns = set()
        for token in _YAML_TOKEN.finditer(line):
            if token[0] in ("[", "{"):
                depth += 1
            elif depth and token[0] in ("]", "}"):
                depth -= 1
            elif depth and token[0] == "@":
                columns.add(token.start())
        yield columns


def parse_template(text: str, dest: str = "") -> Template:
    """Raises DeliveryError."""
    parts: list[str | Placeholder] = []
    has_nginx_dollar, above = bool(_NGINX_DOLLAR.search(text)), ""
    file_format, line_start = guess_format(dest), 0
    blocks = find_blocks(file_format, text)
    last_content = ""  # The last line that is neither empty nor a comment. In YAML, it may have the key of this line's value.
    for number, (line, columns) in enumerate(zip(re.split(r"(?<=\n)", text), _find_in_yaml_brackets(text), strict=True), 1):
        header = _YAML_BLOCK_HEADER.search(above)
        place = Place(block_header=header[1] if header else "", has_nginx_dollar=has_nginx_dollar)
        place = place._replace(is_whole_env_value=bool(_ENV_LINE.fullmatch(line)))
        starts = (each.start() for each in _PLACEHOLDER.finditer(line))
        block_names = {column: name for column in starts for span, name in blocks if line_start + column in span}
        parts += _parse_line(line, number, place, columns, block_names, last_content)
        line_start += len(line)
        above, last_content = line, _YAML_COMMENT.sub("", line).rstrip() or last_content
    template = Template(tuple(part for part in parts if part), file_format)
    if not template.placeholders:
        raise DeliveryError("the template has no placeholder. Next: write @sso(APPLICATION/CONFIGURATION/FIELD) for each value")
    if binary := next((each for each in template.placeholders if each.escape == "base64decode"), None):
        if any(part is not binary and (isinstance(part, Placeholder) or part.strip()) for part in template.parts):
            raise DeliveryError(f"line {binary.line} has |base64decode, which makes the whole file. Next: remove all other text")
        return Template((binary,), "")
    return template


def _parse_line(
    line: str, number: int, place: Place, columns_in_brackets: set[int], block_names: Mapping[int, str], last_content: str
) -> Iterator[str | Placeholder]:
    position, scanner, stripped = 0, _LineScanner(), line.strip()
    while start := _PLACEHOLDER_START.search(line, position):
        if (match := _PLACEHOLDER.match(line, start.start())) is None:
            raise DeliveryError(f"line {number} has a wrong placeholder. Next: write @sso(APPLICATION/CONFIGURATION/FIELD)")
        yield (before := line[position : match.start()])
        scanner.read(before)
        position, is_alone = match.end(), stripped == match[0]
        lead = before if line[: match.start()].strip() else f"{last_content} "
        is_whole_scalar = not scanner.quote and _YAML_SCALAR_START.search(lead[-80:]) and _YAML_SCALAR_END.match(line, position)
        own_place = place._replace(
            is_alone=is_alone,
            has_line_end=line.endswith("\n"),
            indent=before if is_alone else "",
            quote=scanner.quote,
            is_in_url=scanner.is_in_url,
            is_in_query=scanner.is_in_query,
            is_whole_scalar=bool(is_whole_scalar),
            is_in_yaml_brackets=match.start() in columns_in_brackets,
            field_number=scanner.field_number,
            block=block_names.get(match.start(), ""),
            is_before_name=bool(_NAME_START.match(line, position)),
        )
        yield _check_escape(Placeholder(ConfigName(match[1], match[2]), match[3], match[4] or "", number, own_place), match[0])
    yield line[position:]


def _check_escape(placeholder: Placeholder, text: str) -> Placeholder:
    escape, line, place = placeholder.escape, placeholder.line, placeholder.place
    if escape not in ESCAPES:
        raise DeliveryError(f"line {line} has the unknown escape |{escape}. Next: use one of {ESCAPE_NAMES}")
    if escape in ("json", "nginx") and place.quote != '"':
        raise DeliveryError(f'line {line} has |{escape} outside of a string. Next: write "{text}", with the double quotes')
    if escape == "shell" and place.quote:
        raise DeliveryError(f"line {line} has |shell inside of quotes. Next: remove the quotes, because |shell adds its own")
    if escape == "env" and not place.is_whole_env_value:
        raise DeliveryError(f"line {line} has |env, which writes a whole value. Next: write NAME={text}, without quotes")
    if escape == "indent" and not (place.is_alone and place.indent):
        raise DeliveryError(f"line {line} has |indent. Next: put the placeholder on a line of its own, with spaces before it")
    return placeholder
