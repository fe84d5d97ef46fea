"""Reads files of Enterprise Single Sign-On ("the original") for `ssoctl original`, and plans the import of their content."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from getpass import getpass
from pathlib import Path

from ssod.cli.common.client import Client
from ssod.cli.common.errors import UsageRefused
from ssod.cli.common.files import STANDARD_INPUT, is_readable_by_others, read_input, read_line_file
from ssod.cli.common.output import warn
from ssod.cli.common.progress import Advance
from ssod.cli.common.prompts import somebody_is_there
from ssod.cli.common.responses import Application
from ssod.cli.entsso.accounts import LARGEST, WhoIsWho
from ssod.cli.entsso.plan import Comparison, Plan
from ssod.cli.secret.backup_keys import ENCRYPTED, keys_to_open
from ssod.entsso import server_export, snapin_export
from ssod.entsso.detect import decrypted, read
from ssod.entsso.merge import Choices, Prepared
from ssod.entsso.model import BadFile, Found
from ssod.entsso.placeholders import placeholder_problem
from ssod.entsso.principals import PersonMapping, people_in
from ssod.entsso.ssomanage_xml import minutes_of
from ssod.entsso.translate import Wanted, translated

_ENDINGS = (".xml", ".sso", ".txt")


class _Skipped(Exception):
    """The file is encrypted, and its content is not needed."""


def _skip() -> str:
    raise _Skipped


class Reader:
    """Reads files of the original. It asks for the password of encrypted files at most once."""

    def __init__(
        self, passphrase_file: Path | None, environment: str | None, encoding: str | None, identity_file: Path | None = None
    ) -> None:
        self._file = passphrase_file
        self._identity = identity_file
        self._environment = environment
        self._encoding = encoding
        self._password: str | None = None
        self._encrypted: list[Path] = []

    def all(self, files: Iterable[Path], *, encrypted: bool = True) -> list[tuple[str, Found]]:
        """The content of each file, and a name for its application if the file does not contain one. Raises UsageRefused.

        `encrypted=False` is for a caller that needs only the Windows accounts. Encrypted exports contain none, so they are skipped.
        Files of BTDF (BizTalk Deployment Framework) do not name their application. With `encrypted=False`, each of them gets its
        path as the name, so that the accounts in one file do not replace those in another.
        """
        found: list[tuple[str, Found]] = []
        bad: list[tuple[str, str]] = []
        for path in files:
            content = read_input(path, "the file", LARGEST)
            if not encrypted and content.startswith(ENCRYPTED):
                continue
            try:
                content = self._opened(path, content) if content.startswith(ENCRYPTED) else content
                password = partial(self._asked, path) if encrypted else _skip
                each = read(content, password, encoding=self._encoding, environment=self._environment)
            except _Skipped:
                continue
            except BadFile as refusal:
                step = (
                    refusal.next_step if isinstance(refusal, snapin_export.WrongPassword) else self.advice(refusal.next_step, path)
                )
                bad.append((f"{path}: {refusal.what}", step))
                continue
            _warn_if_open(path, each)
            for note in each.notes:
                warn(f"{path}: {self.advice(note, path)}")
            name = "" if encrypted else str(path)
            found.append((_name_by(path) if each.kind == snapin_export.KIND else name, each))
        if len(bad) == 1:
            raise UsageRefused(f"{bad[0][0]}; nothing was changed", next_step=bad[0][1])
        if bad:
            raise UsageRefused(
                f"{len(bad)} of the files cannot be read; nothing was changed",
                conditions=[": ".join(filter(None, each)) for each in bad],
                next_step="settle each of these, or leave the file out, and run it again",
            )
        return found

    def advice(self, step: str, path: Path | None = None) -> str:
        """Add to `step` how to edit `path`, or any of the files, if it was encrypted."""
        file = next((each for each in self._encrypted if path in (None, each)), None)
        if file is None:
            return step
        copy = shlex.quote(f"{_name_by(file) or 'APP'}.txt")
        how = f"to edit an encrypted file, run `ssoctl original decrypt {shlex.quote(str(file))} --output {copy}`, and import that"
        return "; ".join(filter(None, [step, how]))

    def decrypt(self, path: Path) -> bytes:
        """The content of an encrypted export. Raises UsageRefused."""
        content = read_input(path, "the file", LARGEST)
        try:
            plain = self._opened(path, content) if content.startswith(ENCRYPTED) else decrypted(content, partial(self._asked, path))
        except BadFile as refusal:
            raise UsageRefused(f"{path}: {refusal.what}; nothing was changed", next_step=refusal.next_step) from None
        if plain is None:
            raise UsageRefused(f"{path} is not an encrypted export; nothing was changed", next_step="edit the file itself")
        return plain

    def _opened(self, path: Path, content: bytes) -> bytes:
        """Decrypt the export of a running server. Only the identity from `original key` opens it."""
        import pyrage

        if self._identity is None:
            raise BadFile(
                "it is encrypted for an age recipient", "name the key that `ssoctl original key` made: --identity-file KEY"
            )
        identity = str(keys_to_open(None, self._identity, None)[0]["identity"])
        try:
            plain = bytes(pyrage.decrypt(content, [pyrage.x25519.Identity.from_str(identity)]))
        except pyrage.IdentityError:
            raise BadFile(f"{self._identity} is no age identity", "name the file that `ssoctl original key` made") from None
        except pyrage.DecryptError:
            raise BadFile(f"{self._identity} does not open it", "export it again, for the recipient of this key") from None
        self._encrypted.append(path)
        return plain

    def _asked(self, path: Path) -> str:
        self._encrypted.append(path)
        if self._password is None:
            if self._file is not None:
                self._password = read_line_file(self._file, "the passphrase file")
            elif somebody_is_there():
                self._password = getpass("Password of the encrypted export: ")
            else:
                raise UsageRefused("an export is encrypted, and nobody can be asked", next_step="name a --passphrase-file")
        return self._password


def _warn_if_open(path: Path, found: Found) -> None:
    has_values = any(each.value is not None for application in found.applications for each in application.settings)
    if has_values and found.kind != server_export.KIND and path != STANDARD_INPUT and is_readable_by_others(path):
        warn(f"{path} can be read by others on this host, and holds values: chmod 600 {path}")


def _name_by(path: Path) -> str:
    """The name of the application: Microsoft's snap-in names the exported file after it."""
    if path == STANDARD_INPUT:
        return ""
    return path.stem if path.suffix.lower() in _ENDINGS else path.name


def choices(names: Sequence[str], without: Iterable[str], opened: Iterable[str], *, accept_placeholders: bool) -> Choices:
    renamed = dict(each.split("=", 1) for each in names if "=" in each)
    plain = [each for each in names if "=" not in each]
    if len(plain) > 1:
        raise UsageRefused("--name names more than one application; nothing was changed", next_step="write --name OLD=NEW for each")
    lowered = frozenset(each.lower() for each in opened)
    return Choices(plain[0] if plain else "", renamed, frozenset(without), lowered, accept_placeholders)


def planned(
    client: Client,
    here: Mapping[str, Application],
    prepared: Prepared,
    chosen: Choices,
    who: WhoIsWho,
    advance: Advance,
    *,
    replace: bool,
) -> tuple[Plan, list[str]]:
    """The plan, and the problems that prevent it. Nothing is changed."""
    problems = list(prepared.problems)
    comparison = Comparison(client, here, advance, replace=replace)
    types = {each.name: each.type for each in here.values()}
    lifetime = _minutes(prepared, problems)
    unknown = set(chosen.opened)
    for name, application in prepared.applications.items():
        wanted, its_problems = translated(name, application, who, chosen.opened, lifetime, here.get(name))
        types[name] = wanted.type if replace else types.get(name, wanted.type)
        unknown -= {text.lower() for each in wanted.fields for text in (each.name, each.label)}
        if not chosen.accept_placeholders:
            problems += _placeholders_in(wanted)
        if its_problems:
            problems += its_problems
        else:
            comparison.add_application(wanted)
    problems += [f"--open {each}: no application has this field" for each in sorted(unknown)]
    people = people_in(prepared, types, who, {each.name: each.users for each in here.values()})
    if not chosen.accept_placeholders:
        problems += filter(None, map(_placeholder_of, people.mappings))
    comparison.add_roles(people.roles)
    comparison.add_mappings(people.mappings)
    comparison.plan.lines += [*prepared.notes, *people.notes]
    return comparison.plan, [*problems, *comparison.problems, *people.problems, *who.problems()]


def _placeholders_in(wanted: Wanted) -> Iterator[str]:
    for values in wanted.configs.values():
        yield from filter(None, (placeholder_problem(f"{wanted.name}: {field}", value) for field, value in values.items()))


def _placeholder_of(mapping: PersonMapping) -> str | None:
    return placeholder_problem(f"{mapping.application}: the externalUserId of {mapping.principal}", mapping.external_id)


def _minutes(prepared: Prepared, problems: list[str]) -> int | None:
    text = prepared.system.get("tickettimeout")
    try:
        return minutes_of(text, "ticketTimeout") if text else None
    except BadFile as refusal:
        problems.append(refusal.what)
        return None
