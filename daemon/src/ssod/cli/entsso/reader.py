"""Reads files of Enterprise Single Sign-On for `ssoctl original`, and plans the import of their content."""

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from getpass import getpass
from pathlib import Path

from ssod.cli.common.client import SsodClient
from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH, read_file_or_stdin, read_single_line_file, warn_if_others_can_read
from ssod.cli.common.output import warn
from ssod.cli.common.progress import ProgressCallback
from ssod.cli.common.prompts import is_interactive
from ssod.cli.entsso.accounts import MAX_IMPORT_FILE_BYTES, WindowsAccountMap
from ssod.cli.entsso.plan import ImportPlanner, Plan
from ssod.cli.secret.backup_keys import AGE_FILE_HEADERS, read_backup_keys
from ssod.entsso import server_export, snapin_export
from ssod.entsso.detect import decrypt_snapin_export, parse_entsso_file
from ssod.entsso.merge import ImportOptions, MergedEntssoFiles
from ssod.entsso.model import COPY_AGAIN, InvalidEntssoFile, ParsedEntssoFile
from ssod.entsso.placeholders import find_placeholder_problem
from ssod.entsso.principals import DesiredMapping, translate_mappings_and_roles
from ssod.entsso.ssomanage_xml import parse_minutes
from ssod.entsso.translate import DesiredApplication, translate_entsso_application
from ssod.schemas.applications import Application

_SNAPIN_EXPORT_SUFFIXES = (".xml", ".sso", ".txt")


class _EncryptedFileSkipped(Exception):
    """The file is encrypted, and its content is not needed."""


def _skip_encrypted_file() -> str:
    raise _EncryptedFileSkipped


class EntssoFileReader:
    """Reads files of Enterprise Single Sign-On. It asks for the password of encrypted files at most once."""

    def __init__(
        self, passphrase_file: Path | None, environment: str | None, encoding: str | None, identity_file: Path | None = None
    ) -> None:
        self._passphrase_file = passphrase_file
        self._identity_file = identity_file
        self._environment = environment
        self._encoding = encoding
        self._password: str | None = None
        self._encrypted: list[Path] = []

    def read_all(self, files: Iterable[Path], *, encrypted: bool = True) -> list[tuple[str, ParsedEntssoFile]]:
        """The content of each file, and a name for its application if the file does not contain one. Raises UsageError.

        `encrypted=False` is for a caller that needs only the Windows accounts. Encrypted exports contain none, so they are skipped.
        Files of BTDF (BizTalk Deployment Framework) do not name their application. With `encrypted=False`, each of them gets its
        path as the name, so that the accounts in one file do not replace those in another.
        """
        parsed: list[tuple[str, ParsedEntssoFile]] = []
        failures: list[tuple[str, str]] = []
        for path in files:
            content = read_file_or_stdin(path, "the file", MAX_IMPORT_FILE_BYTES)
            if not encrypted and content.startswith(AGE_FILE_HEADERS):
                continue
            try:
                content = self._decrypt_with_identity(path, content) if content.startswith(AGE_FILE_HEADERS) else content
                password = partial(self._get_password, path) if encrypted else _skip_encrypted_file
                each = parse_entsso_file(content, password, encoding=self._encoding, environment=self._environment)
            except _EncryptedFileSkipped:
                continue
            except InvalidEntssoFile as refusal:
                step = (
                    refusal.next_step
                    if isinstance(refusal, snapin_export.WrongExportPassword)
                    else self.add_decrypt_hint(refusal.next_step, path)
                )
                failures.append((f"{path}: {refusal.message}", step))
                continue
            _warn_if_values_are_readable(path, each)
            for note in each.notes:
                warn(f"{path}: {self.add_decrypt_hint(note, path)}")
            name = "" if encrypted else str(path)
            parsed.append((_application_name_from_path(path) if each.kind == snapin_export.SNAPIN_EXPORT_FILE_KIND else name, each))
        if len(failures) == 1:
            raise UsageError(f"{failures[0][0]}; nothing was changed", next_step=failures[0][1])
        if failures:
            raise UsageError(
                f"{len(failures)} of the files cannot be read; nothing was changed",
                conditions=[": ".join(filter(None, each)) for each in failures],
                next_step="fix each of these, or leave the file out, and run it again",
            )
        return parsed

    def add_decrypt_hint(self, step: str, path: Path | None = None) -> str:
        """Add to `step` how to edit `path`, or any of the files, if it was encrypted."""
        file = next((each for each in self._encrypted if path in (None, each)), None)
        if file is None:
            return step
        copy = shlex.quote(f"{_application_name_from_path(file) or 'APP'}.txt")
        hint = f"to edit an encrypted file, run `ssoctl original decrypt {shlex.quote(str(file))} --output {copy}`, and import that"
        return "; ".join(filter(None, [step, hint]))

    def decrypt(self, path: Path) -> bytes:
        """The content of an encrypted export. Raises UsageError."""
        content = read_file_or_stdin(path, "the file", MAX_IMPORT_FILE_BYTES)
        try:
            plain = (
                self._decrypt_with_identity(path, content)
                if content.startswith(AGE_FILE_HEADERS)
                else decrypt_snapin_export(content, partial(self._get_password, path))
            )
        except InvalidEntssoFile as refusal:
            raise UsageError(f"{path}: {refusal.message}; nothing was changed", next_step=refusal.next_step) from None
        if plain is None:
            raise UsageError(f"{path} is not an encrypted export; nothing was changed", next_step="edit the file itself")
        return plain

    def _decrypt_with_identity(self, path: Path, content: bytes) -> bytes:
        """Decrypt the export of a running server. Only the identity from `original key` opens it."""
        import pyrage

        if self._identity_file is None:
            raise InvalidEntssoFile(
                "it is encrypted for an age recipient", "name the key that `ssoctl original key` made: --identity-file KEY"
            )
        identity = str(read_backup_keys(None, self._identity_file, None)[0]["identity"])
        try:
            plain = bytes(pyrage.decrypt(content, [pyrage.x25519.Identity.from_str(identity)]))
        except pyrage.IdentityError:
            raise InvalidEntssoFile(
                f"{self._identity_file} is not an age identity", "name the file that `ssoctl original key` made"
            ) from None
        except pyrage.DecryptError as error:
            if "No matching keys" not in str(error):
                raise InvalidEntssoFile("it is cut off or damaged", COPY_AGAIN) from None
            raise InvalidEntssoFile(
                f"{self._identity_file} does not decrypt it", "export it again, for the recipient of this key"
            ) from None
        self._encrypted.append(path)
        return plain

    def _get_password(self, path: Path) -> str:
        self._encrypted.append(path)
        if self._password is None:
            if self._passphrase_file is not None:
                self._password = read_single_line_file(self._passphrase_file, "the passphrase file")
            elif is_interactive():
                self._password = getpass("Password of the encrypted export: ")
            else:
                raise UsageError("an export is encrypted, and nobody can be asked", next_step="name a --passphrase-file")
        return self._password


def _warn_if_values_are_readable(path: Path, parsed: ParsedEntssoFile) -> None:
    has_values = any(each.value is not None for application in parsed.applications for each in application.settings)
    if has_values and parsed.kind != server_export.SERVER_EXPORT_FILE_KIND:
        warn_if_others_can_read(path)


def _application_name_from_path(path: Path) -> str:
    """The name of the application: Microsoft's snap-in names the exported file after it."""
    if path == STDIN_PATH:
        return ""
    return path.stem if path.suffix.lower() in _SNAPIN_EXPORT_SUFFIXES else path.name


def parse_import_options(
    names: Sequence[str], without: Iterable[str], unmasked: Iterable[str], *, accept_placeholders: bool, replace: bool
) -> ImportOptions:
    renamed = dict(each.split("=", 1) for each in names if "=" in each)
    plain = [each for each in names if "=" not in each]
    if len(plain) > 1:
        raise UsageError("--name names more than one application; nothing was changed", next_step="write --name OLD=NEW for each")
    lowered = frozenset(each.lower() for each in unmasked)
    return ImportOptions(plain[0] if plain else "", renamed, frozenset(without), lowered, accept_placeholders, replace)


def build_import_plan(
    client: SsodClient,
    existing: Mapping[str, Application],
    merged: MergedEntssoFiles,
    options: ImportOptions,
    account_map: WindowsAccountMap,
    advance: ProgressCallback,
) -> tuple[Plan, list[str]]:
    """The plan, and the problems that prevent it. Nothing is changed."""
    problems = list(merged.problems)
    planner = ImportPlanner(client, existing, advance, replace=options.replace)
    types: dict[str, str] = {each.name: each.type for each in existing.values()}
    lifetime = _parse_ticket_timeout_minutes(merged, problems)
    unknown = set(options.unmasked)
    for name, application in merged.applications.items():
        spec, application_problems = translate_entsso_application(
            name, application, account_map, options.unmasked, lifetime, existing.get(name)
        )
        types[name] = spec.type if options.replace else types.get(name, spec.type)
        unknown -= {text.lower() for each in spec.fields for text in (each.name, each.label)}
        if not options.accept_placeholders:
            problems += _config_placeholder_problems(spec)
        if application_problems:
            problems += application_problems
        else:
            planner.add_application(spec)
    problems += [f"--open {each}: no application has this field" for each in sorted(unknown)]
    principals = translate_mappings_and_roles(merged, types, account_map, {each.name: each.users for each in existing.values()})
    if not options.accept_placeholders:
        problems += filter(None, map(_mapping_placeholder_problem, principals.mappings))
    planner.add_roles(principals.roles)
    planner.add_mappings(principals.mappings)
    planner.plan.lines += [*merged.notes, *principals.notes]
    return planner.plan, [*problems, *planner.problems, *principals.problems, *account_map.find_unresolved()]


def _config_placeholder_problems(spec: DesiredApplication) -> Iterator[str]:
    for values in spec.configs.values():
        yield from filter(None, (find_placeholder_problem(f"{spec.name}: {field}", value) for field, value in values.items()))


def _mapping_placeholder_problem(mapping: DesiredMapping) -> str | None:
    return find_placeholder_problem(f"{mapping.application}: the externalUserId of {mapping.principal}", mapping.external_id)


def _parse_ticket_timeout_minutes(merged: MergedEntssoFiles, problems: list[str]) -> int | None:
    text = merged.system.get("tickettimeout")
    try:
        return parse_minutes(text, "ticketTimeout") if text else None
    except InvalidEntssoFile as refusal:
        problems.append(refusal.message)
        return None
