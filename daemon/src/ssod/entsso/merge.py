"""Combines the applications of several files of ENTSSO, and gives them their names in Holdfast."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import TypeVar

from ssod.entsso.accounts import is_sample_placeholder
from ssod.entsso.model import Application, EntssoSetting, EntssoUserMapping, ParsedEntssoFile
from ssod.entsso.names import quote_name_if_needed, sanitize_name

T = TypeVar("T")
NamedApplication = tuple[str, Application]


@dataclass(frozen=True)
class ImportOptions:
    """The options of the import, as the user has typed them. `name` is the new name if there is only one application."""

    name: str = ""
    renamed: Mapping[str, str] = field(default_factory=dict)
    excluded: frozenset[str] = frozenset()
    unmasked: frozenset[str] = frozenset()
    accept_placeholders: bool = False
    replace: bool = False


@dataclass
class MergedEntssoFiles:
    """`applications` contains each application under its name in Holdfast. The keys of `target_names` are the names of applications
    in Enterprise Single Sign-On, in lower case. The values are their names in Holdfast, or None for applications that are not
    imported.

    `problems` prevent an import; `notes` are only for information.
    """

    applications: dict[str, Application] = field(default_factory=dict)
    target_names: dict[str, str | None] = field(default_factory=dict)
    mappings: list[EntssoUserMapping] = field(default_factory=list)
    system: dict[str, str] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def merge_entsso_files(
    files: Iterable[tuple[str, ParsedEntssoFile]], options: ImportOptions, existing: Iterable[str] = ()
) -> MergedEntssoFiles:
    """Combine the applications of all files, and choose their names in Holdfast. `files` has a name for each file. An application
    that has no name of its own gets the name of its file. `existing` are the applications that exist in Holdfast.
    """
    merged = MergedEntssoFiles()
    applications: list[NamedApplication] = []
    for file_name, file in files:
        applications += [(each.name or file_name, each) for each in file.applications]
        merged.mappings += file.mappings
        merged.system |= file.system
    names = {name for name, _unused in applications}
    options = _use_entsso_names_in_options(options, names)
    mapped = {each.application.casefold() for each in merged.mappings} if options.excluded else set()
    unknown = sorted(name for name in options.excluded - names if name.casefold() not in mapped)
    merged.problems += [f"--without {name}: no file has this application" for name in unknown]
    merged.target_names = dict.fromkeys(name.casefold() for name in options.excluded)
    applications = [(name, each) for name, each in applications if name not in options.excluded]
    merged.problems += _find_rename_option_problems(applications, options)
    _name_and_merge_applications(merged, applications, options)
    _report_name_case_conflicts(merged, existing)
    return merged


def _use_entsso_names_in_options(options: ImportOptions, names: set[str]) -> ImportOptions:
    """Options may name an application as in ENTSSO or as in Holdfast. Convert all names to those in ENTSSO."""
    original_names = {sanitize_name(name): name for name in names}

    def in_file(option_name: str) -> str:
        return option_name if option_name in names else original_names.get(option_name, option_name)

    renamed = {in_file(old): new for old, new in options.renamed.items()}
    return replace(options, renamed=renamed, excluded=frozenset(map(in_file, options.excluded)))


def _indexes_renamed_by_option(applications: list[NamedApplication]) -> list[int]:
    """The indexes of the applications that `--name APP` can mean: those without a name, or else those that were named after their
    file, or else all.
    """
    unnamed = [index for index, (name, _unused) in enumerate(applications) if not name]
    return (
        unnamed or [index for index, (_unused, each) in enumerate(applications) if not each.name] or list(range(len(applications)))
    )


def _find_rename_option_problems(applications: list[NamedApplication], options: ImportOptions) -> Iterator[str]:
    names = [name for name, _unused in applications]
    if names.count("") > 1:
        yield (
            f"{names.count('')} of the files are settings of BTDF, which do not name their application: "
            "import each of them by itself, with --name APP"
        )
    elif "" in names and not options.name:
        yield "settings of BTDF do not name their application: add --name APP"
    if options.name and len({names[index] for index in _indexes_renamed_by_option(applications)}) != 1:
        yield f"--name {options.name}: there is more than one application: write --name OLD=NEW"
    yield from (f"--name {old}=...: no file has this application" for old in sorted(options.renamed.keys() - set(names)))


def _name_and_merge_applications(merged: MergedEntssoFiles, applications: list[NamedApplication], options: ImportOptions) -> None:
    targets = set(_indexes_renamed_by_option(applications)) if options.name else set()
    has_several_unnamed = sum(not name for name, _unused in applications) > 1
    spellings: dict[str, str] = {}
    for index, (old, application) in enumerate(applications):
        new = options.renamed.get(old, options.name if index in targets else old)
        if not new or (not old and has_several_unnamed):
            continue
        name = sanitize_name(new)
        if problem := _find_application_name_problem(new, name, spellings.get(name, new)):
            merged.problems.append(problem)
            continue
        if name != new:
            merged.notes.append(f"{new} is named {name} here, because a name has letters, digits and . _ - only")
        spellings[name], merged.target_names[old.casefold()] = new, name
        _add_or_merge_application(merged, name, application)


def _find_application_name_problem(spelling: str, name: str, first_spelling: str) -> str | None:
    """`name` is `spelling` in the form that Holdfast allows. `first_spelling` is that of the first application with this name."""
    if is_sample_placeholder(spelling):
        return f"{spelling} is a placeholder: add --name {quote_name_if_needed(spelling)}=APP"
    if not name:
        return f"{spelling} cannot be a name here: add --name {quote_name_if_needed(spelling)}=APP"
    if spelling != first_spelling:
        to_rename = spelling if name != spelling else first_spelling
        return f"{first_spelling} and {spelling} would both be {name} here: add --name {quote_name_if_needed(to_rename)}=APP"
    return None


def _add_or_merge_application(merged: MergedEntssoFiles, name: str, application: Application) -> None:
    before = merged.applications.get(name)
    settings = _merge_application_settings(name, [before, application] if before else [application], merged.problems)
    application = replace(application, settings=settings)
    merged.applications[name] = _merge_application(before, application) if before else application


def _merge_application_settings(name: str, applications: Iterable[Application], problems: list[str]) -> tuple[EntssoSetting, ...]:
    """Combine the entries for the same field from several files. Entries with the same label are the same field. Exception: an
    application may have several credentials with the same label. Their order then shows which entries belong together.
    """
    settings: dict[tuple[str, int], EntssoSetting] = {}
    for number, each in ((number, each) for application in applications for number, each in _number_duplicate_labels(application)):
        key = (each.label, number)
        before = settings.get(key, each)
        if before.value is not None and each.value is not None and before.value != each.value:
            problems.append(f"{name}: {each.label} has two different values: remove one of them")
        settings[key] = replace(
            before,
            masked=_coalesce(before.masked, each.masked),
            value=_coalesce(before.value, each.value),
            ordinal=_coalesce(before.ordinal, each.ordinal),
        )
    return tuple(settings.values())


def _number_duplicate_labels(application: Application) -> Iterator[tuple[int, EntssoSetting]]:
    """Each setting, and the number of credentials before it with the same label."""
    has_values = application.flags.get("configstoreapp") or any(each.value is not None for each in application.settings)
    counts: Counter[str] = Counter()
    for each in application.settings:
        yield counts[each.label], each
        counts[each.label] += not has_values


def _coalesce(one: T | None, other: T | None) -> T | None:
    return other if one is None else one


def _merge_application(before: Application, after: Application) -> Application:
    """Combine two files like `ssomanage -updateapps`: if the later file does not have a property, keep the earlier value."""
    return replace(
        before,
        settings=after.settings,
        description=_coalesce(after.description, before.description),
        contact=_coalesce(after.contact, before.contact),
        users=_coalesce(after.users, before.users),
        administrators=_coalesce(after.administrators, before.administrators),
        windows_account=_coalesce(after.windows_account, before.windows_account),
        flags={**before.flags, **after.flags},
        configurations={**before.configurations, **after.configurations},
    )


def _report_name_case_conflicts(merged: MergedEntssoFiles, existing: Iterable[str]) -> None:
    """Report names that differ only in upper and lower case: one application in ENTSSO, but two in Holdfast."""
    spellings = {name.casefold(): name for name in existing}
    exact = set(spellings.values())
    for name in merged.applications:
        other = spellings.setdefault(name.casefold(), name)
        if other != name and name not in exact:
            merged.problems.append(
                f"{name} and {other} are one application in Enterprise Single Sign-On, but would be two here: add --name {name}={other}"
            )
    for folded, name in spellings.items():
        merged.target_names.setdefault(folded, name)
