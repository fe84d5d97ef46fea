"""How dates are read, and which date a field has after a write."""

import json
import subprocess
from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st
from pki import certificate_until

from ssod.core.config_notes import ConfigNotes, Expiry
from ssod.core.crypto.x509 import first_certificate_end
from ssod.core.field_dates import LAST_SECOND, FieldDate, format_field_date, next_dates, parse_field_date
from ssod.errors import InvalidValue

DAY, NOW, JUNE = 86_400, 1_000_000, 1_814_313_600


@pytest.mark.parametrize(
    ("text", "date"),
    [
        ("2027-06-30", FieldDate(JUNE)),
        ("2027-06-30T02:00+02:00", FieldDate(JUNE)),
        ("2027-06-30 00:00:00", FieldDate(JUNE)),
        ("90d", FieldDate(lifetime=90 * DAY)),
        ("2027-06-30T00:00:00Z/12h", FieldDate(JUNE, DAY // 2)),
        ("never", FieldDate()),
    ],
)
def test_date_is_read(text: str, date: FieldDate) -> None:
    assert parse_field_date("password", text) == date


@pytest.mark.parametrize(
    "text", ["", "0d", "90", "-1d", "36501d", "9" * 30 + "d", "30.06.2027", "2027-02-30", "1969-12-31", "2027-06-30/", "1y"]
)
def test_anything_else_is_refused_without_being_quoted(text: str) -> None:
    with pytest.raises(InvalidValue, match=r"^the date of password is not valid$"):
        parse_field_date("password", text)


@given(st.none() | st.integers(0, LAST_SECOND), st.integers(0, 36_500 * DAY))
def test_written_date_is_read_back(at: int | None, lifetime: int) -> None:
    assert parse_field_date("f", format_field_date(FieldDate(at, lifetime))) == FieldDate(at, lifetime)


@given(st.text("0123456789-:T+/Zdhms W", max_size=30))
def test_any_text_is_a_date_or_is_refused(text: str) -> None:
    try:
        date = parse_field_date("f", text)
    except InvalidValue:
        return
    assert parse_field_date("f", format_field_date(date)) == date


@pytest.mark.parametrize(
    ("before", "asked", "is_new", "after"),
    [
        (FieldDate(5), None, False, FieldDate(5)),
        (FieldDate(5), None, True, None),
        (FieldDate(5, DAY), None, True, FieldDate(NOW + DAY, DAY)),
        (FieldDate(5, DAY), FieldDate(lifetime=DAY), False, FieldDate(5, DAY)),
        (FieldDate(5, DAY), FieldDate(lifetime=DAY), True, FieldDate(NOW + DAY, DAY)),
        (FieldDate(5, DAY), FieldDate(lifetime=2 * DAY), False, FieldDate(NOW + 2 * DAY, 2 * DAY)),
        (FieldDate(5, DAY), FieldDate(7), False, FieldDate(7)),
        (FieldDate(5, DAY), FieldDate(), False, None),
        (None, FieldDate(7, DAY), True, FieldDate(7, DAY)),
    ],
)
def test_date_after_a_write(before: FieldDate | None, asked: FieldDate | None, is_new: bool, after: FieldDate | None) -> None:
    old, new = ({} if each is None else {"f": each} for each in (before, asked))
    assert next_dates(old, new, ["f"] * is_new, [], NOW).get("f") == after


def test_never_silences_one_certificate_but_not_its_successor() -> None:
    silenced = next_dates({}, {"f": FieldDate()}, [], ["f"], NOW)
    assert ConfigNotes(silenced, {"f": 9}).expiries() == {}
    assert next_dates(silenced, {}, ["f"], ["f"], NOW) == {}


def test_later_date_does_not_hide_the_end_of_a_certificate() -> None:
    notes = ConfigNotes({"early": FieldDate(5), "late": FieldDate(50)}, {"early": 9, "late": 9})
    assert notes.expiries() == {"early": Expiry(5, "date"), "late": Expiry(9, "certificate")}


def test_first_end_of_a_chain_counts_whatever_surrounds_it() -> None:
    early, late = (datetime(year, 1, 1, tzinfo=UTC) for year in (2030, 2040))
    damaged = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    text = f"\ufeffBag Attributes\n{certificate_until(late)}{damaged}{certificate_until(early)}".replace("\n", "\r\n")
    assert first_certificate_end(text.encode()) == early
    assert first_certificate_end(damaged.encode()) is None


@pytest.mark.needs("openssl")
def test_certificate_counts_inside_json_and_with_trust_settings() -> None:
    pem = certificate_until(end := datetime(2030, 1, 1, tzinfo=UTC))
    inside = json.dumps({"certificate": pem})
    escaped = inside.replace("/", r"\/").replace("+", r"\u002B").replace("=", r"\u003d").replace(r"\n", r"\r\n")
    trusted = subprocess.check_output(["openssl", "x509", "-trustout", "-addtrust", "serverAuth"], input=pem, text=True)  # noqa: S607
    forms = (inside, json.dumps(inside), escaped, trusted, json.dumps(pem.splitlines()), pem.replace("\n", "&#13;&#xA;"))
    assert {first_certificate_end(each.encode()) for each in forms} == {end}
