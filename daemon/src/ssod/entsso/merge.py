"""Combines the applications of several files of ENTSSO, and gives them their names in Holdfast."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

from ssod.entsso.accounts import is_placeholder
from ssod.entsso.model import Application, Found, Setting, UserMapping
from ssod.entsso.names import name_of, quoted

T = TypeVar("T")


@dataclass(frozen=True)
class Choices:
    """The options of the import, as the user has typed them. `name` is the new name if there is only one application."""

    name: str = ""
    renamed: Mapping[str, str] = field(default_factory=dict)
    without: frozenset[str] = frozenset()
    opened: frozenset[str] = frozenset()
    accept_placeholders: bool = False


@dataclass
class Prepared:
    """`applications` contains each application under its name in Holdfast. The keys of `places` are the names of applications in
    Enterprise Single Sign-On, in lower case. The values are their names in Holdfast, or None for applications that are not
    imported.

    `problems` prevent an import; `notes` are only for information.
    """

    applications: dict[str, Application] = field(default_factory=dict)
    places: dict[str, str | None] = field(default_factory=dict)
    mappings: list[UserMapping] = field(default_factory=list)
    system: dict[str, str] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def prepare(files: Iterable[tuple[str, Found]], choices: Choices, existing: Iterable[str] = ()) -> Prepared:
    """Combine the applications of all files, and choose their names in Holdfast. `files` has a name for each file. An application
    that has no name of its own gets the name of its file. `existing` are the applications that exist in Holdfast.
    """
    files = list(files)
    prepared = Prepared()
    given = [(each.name or name, each) for name, found in files for each in found.applications]
    choices = _meant(choices, {name for name, _ in given})
    left = [(name, each) for name, each in given if name not in choices.without]
    mapped = {each.application.casefold() for _, found in files for each in found.mappings} if choices.without else set()
    unknown = {each for each in choices.without - {name for name, _ in given} if each.casefold() not in mapped}
    prepared.problems += [f"--without {name}: no file has this application" for name in sorted(unknown)]
    prepared.places = dict.fromkeys(name.casefold() for name in choices.without)
    for name, application in _renamed(left, choices, prepared):
        _add(prepared, name, application)
    _tell_apart(prepared, existing)
    for _, found in files:
        prepared.mappings += found.mappings
        prepared.system |= found.system
    return prepared


def _meant(choices: Choices, names: set[str]) -> Choices:
    """Options may name an application as in ENTSSO or as in Holdfast. Convert all names to those in ENTSSO."""
    here = {name_of(name): name for name in names}

    def in_file(said: str) -> str:
        return said if said in names else here.get(said, said)

    renamed = {in_file(old): new for old, new in choices.renamed.items()}
    return replace(choices, renamed=renamed, without=frozenset(map(in_file, choices.without)))


def _renamed(given: list[tuple[str, Application]], choices: Choices, prepared: Prepared) -> Iterator[tuple[str, Application]]:
    unused = set(choices.renamed)
    spelled: dict[str, str] = {}
    unnamed = [number for number, (old, _) in enumerate(given) if not old]
    if len(unnamed) > 1:
        prepared.problems.append(
            f"{len(unnamed)} of the files are settings of BTDF, which do not name their application: "
            "import each of them by itself, with --name APP"
        )
    elif unnamed and not choices.name:
        prepared.problems.append("settings of BTDF do not name their application: add --name APP")
    # `--name APP` is for the application that has no name yet. If all have a name, it is for the application that was named after
    # its file. If no application was named after its file, the files must have only one application.
    meant = unnamed or [number for number, (_, each) in enumerate(given) if not each.name] or list(range(len(given)))
    if choices.name and len({given[number][0] for number in meant}) != 1:
        prepared.problems.append(f"--name {choices.name}: there is more than one application: write --name OLD=NEW")
    for number, (old, application) in enumerate(given):
        new = choices.renamed.get(old, choices.name if choices.name and number in meant else old)
        unused.discard(old)
        if not new or (not old and len(unnamed) > 1):
            continue
        if is_placeholder(new):
            prepared.problems.append(f"{new} is a placeholder: add --name {quoted(new)}=APP")
            continue
        name = name_of(new)
        if not name:
            prepared.problems.append(f"{new} cannot be a name here: add --name {quoted(new)}=APP")
            continue
        if (other := spelled.setdefault(name, new)) != new:
            to_rename = new if name != new else other
            prepared.problems.append(f"{other} and {new} would both be {name} here: add --name {quoted(to_rename)}=APP")
            continue
        if name != new:
            prepared.notes.append(f"{new} is named {name} here, because a name has letters, digits and . _ - only")
        prepared.places[old.casefold()] = name
        yield name, application
    prepared.problems += [f"--name {old}=...: no file has this application" for old in sorted(unused)]


def _add(prepared: Prepared, name: str, application: Application) -> None:
    before = prepared.applications.get(name)
    settings = _once(name, [before, application] if before else [application], prepared.problems)
    application = replace(application, settings=settings)
    prepared.applications[name] = _updated(before, application) if before else application


def _once(name: str, applications: Iterable[Application], problems: list[str]) -> tuple[Setting, ...]:
    """Combine the entries for the same field from several files. Entries with the same label are the same field. Exception: an
    application may have several credentials with the same label. Their order then shows which entries belong together.
    """
    found: dict[tuple[str, int], Setting] = {}
    for number, each in ((number, each) for application in applications for number, each in _numbered(application)):
        key = (each.label, number)
        before = found.get(key, each)
        if before.value is not None and each.value is not None and before.value != each.value:
            problems.append(f"{name}: {each.label} has two different values: remove one of them")
        found[key] = replace(
            before,
            masked=_first(before.masked, each.masked),
            value=_first(before.value, each.value),
            ordinal=_first(before.ordinal, each.ordinal),
        )
    return tuple(found.values())


def _numbered(application: Application) -> Iterator[tuple[int, Setting]]:
    """Each setting, and the number of credentials before it with the same label."""
    has_values = application.flags.get("configstoreapp") or any(each.value is not None for each in application.settings)
    counts: Counter[str] = Counter()
    for each in application.settings:
        yield counts[each.label], each
        counts[each.label] += not has_values


def _first(one: T | None, other: T | None) -> T | None:
    return other if one is None else one


def _updated(before: Application, after: Application) -> Application:
    """Combine two files like `ssomanage -updateapps`: if the later file does not have a property, keep the earlier value."""
    return replace(
        before,
        settings=after.settings,
        description=_first(after.description, before.description),
        contact=_first(after.contact, before.contact),
        users=_first(after.users, before.users),
        administrators=_first(after.administrators, before.administrators),
        windows_account=_first(after.windows_account, before.windows_account),
        flags={**before.flags, **after.flags},
        configurations={**before.configurations, **after.configurations},
    )


def _tell_apart(prepared: Prepared, existing: Iterable[str]) -> None:
    """Report names that differ only in upper and lower case: one application in ENTSSO, but two in Holdfast."""
    spelled = {name.casefold(): name for name in existing}
    exact = set(spelled.values())
    for name in prepared.applications:
        other = spelled.setdefault(name.casefold(), name)
        if other != name and name not in exact:
            prepared.problems.append(
                f"{name} and {other} are one application in the original, and would be two here: add --name {name}={other}"
            )
    for folded, name in spelled.items():
        prepared.places.setdefault(folded, name)
