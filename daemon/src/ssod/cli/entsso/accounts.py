"""Reads and completes accounts.yml, where people enter the principals for each Windows account."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing
from pathlib import Path

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import check_output_path, read_file_or_stdin, write_private_file
from ssod.cli.common.output import abbreviate_list
from ssod.cli.common.principals import find_unknown_principals
from ssod.cli.formats.csv_reader import InputLineError
from ssod.cli.formats.export_reader import open_seekable
from ssod.core.access import check_principal, normalize_principal
from ssod.core.text import NotText, decode_file, has_lost_backslash, split_principals
from ssod.entsso.accounts import normalize_windows_account
from ssod.errors import InvalidValue

SKIP_ACCOUNT_KEYWORD = "nobody"
MAX_IMPORT_FILE_BYTES = 256 << 20
# List at most this many uses beside an account, such as "users of payroll".
_MAX_ACCOUNT_USES_LISTED = 3
_ACCOUNTS_FILE_HEADER = """\
# Who is each Windows account here? Write group:NAME, user:NAME or certificate:NAME after the colon, several as [a, b],
# or `nobody` to leave the account out. Then: ssoctl original import FILE... --accounts THIS-FILE
"""

PrincipalsByAccount = Mapping[str, tuple[str, ...] | None]


def read_accounts_file(path: Path) -> dict[str, tuple[str, ...] | None]:
    """The principals of each account; None if nobody has filled them in. Raises UsageError with the line."""
    from ssod.cli.formats.export_yaml import read_yaml_items

    accounts: dict[str, tuple[str, ...] | None] = {}
    try:
        with open_seekable(path, "the accounts") as stream, closing(read_yaml_items(stream, ())) as entries:
            for line, account, value in entries:
                if has_lost_backslash(account, is_line=True):
                    raise InputLineError(line, "the account has a control character, because it is in double quotes")
                if accounts.get(normalize_windows_account(account)) is not None:
                    raise InputLineError(line, "this account is listed twice")
                accounts[normalize_windows_account(account)] = _parse_principals(line, value)
    except InputLineError as line_error:
        next_step = "correct that line and run it again"
        # In double quotes, YAML reads the \b of DOMAIN\bob as one character.
        if "double quotes" in line_error.message or "escape character" in line_error.message:
            next_step = "write the account in single quotes"
        elif "YAML" in line_error.message:
            next_step = "correct that line or the one above it: 'DOMAIN\\NAME': group:NAME, with a space after the colon"
        raise UsageError(f"{path}:{line_error.line}: {line_error.message}", next_step=next_step) from None
    return accounts


def _parse_principals(line: int, value: object) -> tuple[str, ...] | None:
    if value is None or value == "":
        return None
    if isinstance(value, str) and value.strip().lower() == SKIP_ACCOUNT_KEYWORD:
        return ()
    try:
        values = value if isinstance(value, list) else [value]
        return tuple(normalize_principal(check_principal(part.strip())) for each in values for part in split_principals(str(each)))
    except InvalidValue as refusal:
        raise InputLineError(
            line, f"{refusal.detail}: {refusal.next_step}, or `{SKIP_ACCOUNT_KEYWORD}` to leave the account out"
        ) from None


def extend_accounts_file(path: Path, uses: Iterable[tuple[str, str]]) -> tuple[int, int]:
    """Add the missing accounts, and keep everything that is in the file. Returns how many are new, and how many there are."""
    check_output_path(path)
    before = ""
    known: PrincipalsByAccount = {}
    if path.exists():
        known = read_accounts_file(path)
        try:
            before = decode_file(read_file_or_stdin(path, "the accounts", MAX_IMPORT_FILE_BYTES)).rstrip("\n") + "\n"
        except NotText as error:
            raise UsageError(f"{path}: {error}") from None
    spellings: dict[str, str] = {}
    used: dict[str, list[str]] = {}
    for account, use in uses:
        key = normalize_windows_account(account)
        if key not in known:
            spellings.setdefault(key, account)
            used.setdefault(key, []).append(use)
    if spellings or not before:
        write_private_file(path, _render_accounts_file(before or _ACCOUNTS_FILE_HEADER, spellings, used))
    return len(spellings), len(spellings) + len(known)


def _render_accounts_file(before: str, spellings: Mapping[str, str], used: Mapping[str, list[str]]) -> Iterator[bytes]:
    yield before.encode()
    for key in sorted(spellings):
        comment = abbreviate_list(used[key], _MAX_ACCOUNT_USES_LISTED)
        yield f"{_quote_for_yaml(spellings[key])}:  # {_replace_unprintable(comment)}\n".encode()


def _quote_for_yaml(account: str) -> str:
    return "'" + _replace_unprintable(account).replace("'", "''") + "'"


def _replace_unprintable(text: str) -> str:
    return "".join(each if each.isprintable() else "?" for each in text)


class WindowsAccountMap:
    """Returns the principals of an account, and records the accounts for which nobody has filled them in."""

    def __init__(self, known: PrincipalsByAccount, path: Path | None) -> None:
        self._known = known
        self._path = path
        self._missing: dict[str, str] = {}
        self._account_by_principal: dict[str, str] = {}

    def __call__(self, account: str) -> tuple[str, ...] | None:
        principals = self._known.get(normalize_windows_account(account))
        if principals is None:
            self._missing.setdefault(normalize_windows_account(account), account)
        else:
            self._account_by_principal.update(dict.fromkeys(principals, account))
        return principals

    def find_unresolved(self) -> list[str]:
        """Accounts that are not filled in, and principals that do not exist on this host."""
        hint = f"see {self._path.name}" if self._path else "list the accounts with `ssoctl original accounts`"
        return [
            *(f"{account} is not filled in: {hint}" for account in self._missing.values()),
            *(
                f"{each}, for {self._account_by_principal[each]}: this host does not know it"
                for each in find_unknown_principals(self._account_by_principal)
            ),
        ]
