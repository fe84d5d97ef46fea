# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The summary at the end of site.yml says what is known, and no more."""

from __future__ import annotations

import datetime
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.summary import SiteRun, summarize_site
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding

NOW = datetime.datetime(2030, 1, 1, tzinfo=datetime.UTC)
Summarize = t.Callable[..., str]


class Certificate:
    def __init__(self, name: str, days: int, by: Certificate | None = None) -> None:
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        issuer = by or self
        begin, end = NOW - datetime.timedelta(100), NOW + datetime.timedelta(days)
        builder = x509.CertificateBuilder(issuer.subject, self.subject, self.key.public_key(), x509.random_serial_number(), begin, end)
        self.chain = builder.sign(issuer.key, hashes.SHA256()).public_bytes(Encoding.PEM).decode() + (by.chain if by else "")


CA = Certificate("Root", 365)


def place(name: str, kind: str = "server", **fields: t.Any) -> dict[str, t.Any]:
    return {
        "name": name,
        "kind": kind,
        "snapshot": "a.snapshot",
        "taken_at": "2030-01-01T10:11:12Z",
        "overdue": False,
        "error": None,
        "removal_error": None,
    } | fields


def report(*places: dict[str, t.Any], chain: str = "", notifies: t.Sequence[str] = (), **server: t.Any) -> dict[str, t.Any]:
    usual = {"is_master": True, "snapshots": {"places": [place("server m1"), *places]}, "backup": {"sha256": "2", "protection": "passphrase"}}
    return {"certificates": {"ssod": chain or Certificate("host", 365, CA).chain}, "notifies": notifies, "server": usual | {"problem": None} | server}


@pytest.fixture
def summarize(tmp_path: pathlib.Path) -> Summarize:
    """The control node has an admin key. The summary shows its folder as a dot."""
    (tmp_path / "admin.key").touch()
    paths = [str(tmp_path / name) for name in ("admin.key", "backup", "rclone.conf", "programs", "events")]
    return lambda reports, **options: summarize_site(SiteRun(reports, "prod", *paths, now=NOW, **options)).replace(str(tmp_path), ".")


def test_summary_of_a_new_environment(summarize: Summarize) -> None:
    assert summarize({"m1": report()}).splitlines() == [
        "SUMMARY of environment prod",
        "Keep in a safe place, with your inventory:",
        "  the admin key, apart from the snapshots: ./admin.key",
        "Snapshots go to:",
        "  server m1: works; the newest is from 2030-01-01 10:11:12 UTC",
        "Outside these hosts: NO COPY. If they are lost together, the values are lost: set sso_snapshot_places",
        "Notified of problems: NOBODY. Set sso_event_webhook, sso_event_program or sso_alertmanager_receiver",
        "First certificate to expire: 2031-01-01 (in 365 days), the CA Root, ssod on m1",
    ]


@pytest.mark.parametrize(
    ("places", "line"),
    [
        ([place("s3:b", "rclone")], "Outside these hosts: s3:b, if the remote is another machine"),
        ([place("/mnt/nas", "directory")], "Outside these hosts: not known. Only if /mnt/nas is"),
        ([place("s3:b", "rclone", snapshot=None, error="access\ndenied")], "s3:b: FAILS (access denied); it has no snapshot yet\nOutside these hosts: NO COPY"),
        ([place("s3:b", "rclone", error="full")], "Outside these hosts: s3:b (not up to date)"),
        ([place("s3:b", "rclone", snapshot=None), place("/mnt/nas", "directory")], "Outside these hosts: not known"),
        ([place("server m2", overdue=True)], "server m2: OVERDUE"),
        ([place("s3:b", "rclone", removal_error="denied")], "s3:b: saves, but CANNOT REMOVE old snapshots (denied); the newest is from"),
        ([place("server m2", snapshot=None)], "server m2: it has no snapshot yet"),
        ([place("s3:b", "rclone")], "the credentials of the places for snapshots: ./rclone.conf IS MISSING"),
    ],
)
def test_only_a_place_with_a_snapshot_counts(summarize: Summarize, places: list[dict[str, t.Any]], line: str) -> None:
    assert line in summarize({"m1": report(*places)})


def test_files_of_rclone_are_among_those_to_keep(summarize: Summarize, tmp_path: pathlib.Path) -> None:
    assert "rclone.d" not in summarize({"m1": report(place("s3:b", "rclone"))})
    (tmp_path / "rclone.d").mkdir()
    assert "the other files of these places: ./rclone.d" in summarize({"m1": report(place("s3:b", "rclone"))})


def test_snapshots_that_are_off_are_named(summarize: Summarize) -> None:
    assert "Snapshots: OFF. " in summarize({"m1": report(snapshots=None)})


def test_the_masters_view_of_the_places_counts(summarize: Summarize) -> None:
    assert "server m2: FAILS" in summarize({"a": report(place("server m2"), is_master=False), "m1": report(place("server m2", error="full"))})


def test_hosts_that_were_not_asked_limit_what_is_said(summarize: Summarize) -> None:
    text = summarize({"m1": {}, "mon1": {"unreachable": True}, "s1": report(is_master=False)})
    assert "not covered here: m1, mon1" in text
    assert "(says s1; no active master was asked)" in text
    assert "NOBODY by the hosts that were asked" in text


def test_nothing_is_claimed_without_an_answer_of_ssod(summarize: Summarize) -> None:
    text = summarize({"m1": report(problem="ssod does not run")})
    assert "Snapshots: not known" in text
    assert "./admin.key\n" in text


def test_check_mode_on_empty_hosts_promises_nothing(summarize: Summarize) -> None:
    assert summarize({"m1": {"certificates": {}, "notifies": [], "server": None}}, check_mode=True).splitlines() == [
        "SUMMARY of environment prod, as it is now: check mode has changed nothing",
        "No host of this run has an SSO server, a database or Prometheus yet.",
    ]


def test_shares_are_among_the_files_to_keep(summarize: Summarize, tmp_path: pathlib.Path) -> None:
    (tmp_path / "backup/shares-1").mkdir(parents=True)
    (tmp_path / "backup/shares-1/ann.age").touch()
    text = summarize({"m1": report(backup={"sha256": "2", "protection": "recipients"})})
    assert "./backup/shares-1" in text
    assert "shares" not in summarize({"m1": report()})


def test_each_receiver_is_named_once(summarize: Summarize) -> None:
    text = summarize({"m1": report(notifies=["the webhook at chat"]), "m2": report(notifies=["the webhook at chat"])}, own_prometheus=["mon1"])
    assert "Notified of problems: the webhook at chat; whomever your own Prometheus on mon1 notifies" in text


@pytest.mark.parametrize(
    ("chain", "first"),
    [
        (Certificate("m2", 10, CA).chain, "2030-01-11 (in 10 days), ssod on m2\n"),
        (Certificate("m2", -1, CA).chain, "2029-12-31 (EXPIRED), ssod on m2\n"),
        (Certificate("m2", 300, Certificate("Issuing", 20, CA)).chain, "2030-01-21 (in 20 days), the CA Issuing\n"),
        (Certificate("m2", 300, CA).chain + Certificate("Unrelated", 5).chain, "2030-10-28 (in 300 days), ssod on m2\n"),
    ],
    ids=["host", "expired", "intermediate CA", "unrelated CA"],
)
def test_the_first_expiry_covers_all_hosts_and_their_chains(summarize: Summarize, chain: str, first: str) -> None:
    assert f"First certificate to expire: {first}" in summarize({"m1": report(), "m2": report(chain=chain)}) + "\n"


def test_a_programs_certificate_has_its_own_line(summarize: Summarize, tmp_path: pathlib.Path) -> None:
    (tmp_path / "programs/billing").mkdir(parents=True)
    (tmp_path / "programs/billing/client.pem").write_text(Certificate("billing", 30, CA).chain)
    assert summarize({"m1": report()}).endswith("site.yml does not renew: 2030-01-31 (in 30 days), the program billing")
