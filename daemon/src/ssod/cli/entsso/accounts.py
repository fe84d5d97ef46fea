"""Reads and completes accounts.yml, where people enter the principals for each Windows account."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing
from pathlib import Path

from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import prepared, publish, read_input, refuse_bad_target
from ssod.cli.common.principals import unknown_here
from ssod.cli.formats.csv_reader import BadLine
from ssod.cli.formats.export_reader import opened
from ssod.cli.formats.yaml_stream import items
from ssod.core.access import canonical, check_principal
from ssod.core.text import NotText, has_lost_backslash, principals_in, text_of
from ssod.entsso.accounts import folded
from ssod.errors import InvalidValue

NOBODY = "nobody"
LARGEST = 256 << 20
# List at most this many uses beside an account, such as "users of payroll".
_NAMED = 3
_HEAD = """\
# Who is each Windows account here? Write group:NAME, user:NAME or certificate:NAME after the colon, several as [a, b],
# or `nobody` to leave the account out. Then: ssoctl original import FILE... --accounts THIS-FILE
"""

Known = Mapping[str, tuple[str, ...] | None]


def read_accounts(path: Path) -> dict[str, tuple[str, ...] | None]:
    """The principals of each account; None if nobody has filled them in. Raises UsageRefused with the line."""
    found: dict[str, tuple[str, ...] | None] = {}
    try:
        with opened(path, "the accounts") as stream, closing(items(stream, ())) as entries:
            for line, account, value in entries:
                if has_lost_backslash(account, is_line=True):
                    raise BadLine(line, "the account has a control character, because it is in double quotes")
                if found.get(folded(account)) is not None:
                    raise BadLine(line, "this account is there twice")
                found[folded(account)] = _principals(line, value)
    except BadLine as bad:
        next_step = "correct that line and run it again"
        # In double quotes, YAML reads the \b of DOMAIN\bob as one character.
        if "double quotes" in bad.what or "escape character" in bad.what:
            next_step = "write the account in single quotes"
        elif "YAML" in bad.what:
            next_step = "correct that line or the one above it: 'DOMAIN\\NAME': group:NAME, with a space after the colon"
        raise UsageRefused(f"{path}:{bad.line}: {bad.what}", next_step=next_step) from None
    return found


def _principals(line: int, value: object) -> tuple[str, ...] | None:
    if value is None or value == "":
        return None
    if isinstance(value, str) and value.strip().lower() == NOBODY:
        return ()
    try:
        said = value if isinstance(value, list) else [value]
        return tuple(canonical(check_principal(part.strip())) for each in said for part in principals_in(str(each)))
    except InvalidValue as refusal:
        raise BadLine(line, f"{refusal.detail}: {refusal.next_step}, or `{NOBODY}` to leave the account out") from None


def complete(path: Path, uses: Iterable[tuple[str, str]]) -> tuple[int, int]:
    """Add the missing accounts, and keep everything that is in the file. Returns how many are new, and how many there are."""
    refuse_bad_target(path)
    before = ""
    known: Known = {}
    if path.exists():
        known = read_accounts(path)
        try:
            before = text_of(read_input(path, "the accounts", LARGEST)).rstrip("\n") + "\n"
        except NotText as error:
            raise UsageRefused(f"{path}: {error}") from None
    spelled: dict[str, str] = {}
    used: dict[str, list[str]] = {}
    for account, use in uses:
        key = folded(account)
        if key not in known:
            spelled.setdefault(key, account)
            used.setdefault(key, []).append(use)
    if spelled or not before:
        with prepared(path, _text(before or _HEAD, spelled, used)) as new:
            publish(new, path)
    return len(spelled), len(spelled) + len(known)


def _text(before: str, spelled: Mapping[str, str], used: Mapping[str, list[str]]) -> Iterator[bytes]:
    yield before.encode()
    for key in sorted(spelled):
        more = len(used[key]) - _NAMED
        told = ", ".join(used[key][:_NAMED]) + (f" and {more} more" if more > 0 else "")
        yield f"{_quoted(spelled[key])}:  # {_printable(told)}\n".encode()


def _quoted(account: str) -> str:
    return "'" + _printable(account).replace("'", "''") + "'"


def _printable(text: str) -> str:
    return "".join(each if each.isprintable() else "?" for each in text)


class WhoIsWho:
    """Returns the principals of an account, and records the accounts for which nobody has filled them in."""

    def __init__(self, known: Known, path: Path | None) -> None:
        self._known = known
        self._path = path
        self._missing: dict[str, str] = {}
        self._asked: dict[str, str] = {}

    def __call__(self, account: str) -> tuple[str, ...] | None:
        principals = self._known.get(folded(account))
        if principals is None:
            self._missing.setdefault(folded(account), account)
        else:
            self._asked.update(dict.fromkeys(principals, account))
        return principals

    def problems(self) -> list[str]:
        """Accounts that are not filled in, and principals that do not exist on this host."""
        where = f"see {self._path.name}" if self._path else "list the accounts with `ssoctl original accounts`"
        return [
            *(f"{account} is not filled in: {where}" for account in self._missing.values()),
            *(f"{each}, for {self._asked[each]}: this host does not know it" for each in unknown_here(self._asked)),
        ]
