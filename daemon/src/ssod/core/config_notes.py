"""What is stored about a configuration besides its values. Notes are neither encrypted nor signed, so they decide no access."""

from collections.abc import Collection, Mapping
from typing import Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from ssod.core.field_dates import Dates, FieldDate, Seconds, next_dates
from ssod.core.pending import FORGOTTEN_AFTER_SECONDS, Pending

DateSource = Literal["date", "duration", "certificate"]


class Expiry(NamedTuple):
    """`lifetime` is 0 unless the source is a duration."""

    at: int
    source: DateSource
    lifetime: int = 0


class ConfigNotes(msgspec.Struct, frozen=True, omit_defaults=True):
    """People have given the `dates`. `certificates` says when the first certificate in a value ends. `activated` names the
    pending value that has last become current, by its `updated_at` (microseconds since 1970). If a repair has signed this
    version anew because nobody had the newer one, `first_stamp` is its earlier stamp. A reader that has the newer one keeps it.
    """

    dates: dict[str, FieldDate] = {}
    certificates: dict[str, Seconds] = {}
    pending: Pending | None = None
    activated: int = 0
    first_stamp: int = 0

    def only(self, fields: Collection[str]) -> "ConfigNotes":
        dates = {field: each for field, each in self.dates.items() if field in fields}
        return replace(self, dates=dates, certificates={field: at for field, at in self.certificates.items() if field in fields})

    def expiries(self) -> dict[str, Expiry]:
        """A certificate ends by its own date, unless a person has named an earlier one, or `never`."""
        result = {field: Expiry(at, "certificate") for field, at in self.certificates.items()}
        for field, date in self.dates.items():
            if date.at is None:
                result.pop(field, None)
            elif field not in result or date.at < result[field].at:
                result[field] = Expiry(date.at, "duration" if date.lifetime else "date", date.lifetime)
        return dict(sorted(result.items()))

    @property
    def due_at(self) -> int | None:
        """When the first value expires, or when a pending value counts as forgotten."""
        if self.pending is not None:
            return self.pending.staged_at + FORGOTTEN_AFTER_SECONDS
        return min((each.at for each in self.expiries().values()), default=None)


NO_NOTES = ConfigNotes()


def plan_notes(
    before: ConfigNotes,
    asked: Dates,
    fields: Collection[str],
    new_values: Collection[str],
    certificates: Mapping[str, int],
    now: int,
) -> ConfigNotes:
    """The notes after a write. `fields` then have a value. An activation also takes what was written into a pending value."""
    pending = before.pending and replace(before.pending, fields=sorted({*before.pending.fields, *new_values}.intersection(fields)))
    return ConfigNotes(next_dates(before.dates, asked, new_values, certificates, now), dict(certificates), pending).only(fields)
