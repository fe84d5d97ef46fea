"""The answer to an import of an exported store."""

import msgspec


class Counts(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    applications: int = 0
    roles: int = 0
    configs: int = 0
    mappings: int = 0
    unit_credentials: int = 0


class Imported(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The result of an import: how many entries were created (or would be, in a dry run), and how many existed already with the
    same content.
    """

    created: Counts
    unchanged: Counts
