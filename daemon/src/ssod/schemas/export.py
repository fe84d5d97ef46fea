"""The answer to an import of an exported store."""

import msgspec


class Counts(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    applications: int = 0
    roles: int = 0
    configs: int = 0
    mappings: int = 0
    unit_credentials: int = 0


class Replacement(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An entry that an import replaces. `section` is its list in the export. `changes` are sentences, and contain no value."""

    section: str
    entry: str
    changes: list[str]


class Imported(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The result of an import: how many entries were created or replaced (or would be, in a dry run), and how many existed
    already with the same content. `withheld` describes the rights that the import has not given, if there are any.
    """

    created: Counts
    unchanged: Counts
    replaced: Counts = Counts()
    replacements: list[Replacement] = []
    withheld: list[Replacement] | msgspec.UnsetType = msgspec.UNSET
