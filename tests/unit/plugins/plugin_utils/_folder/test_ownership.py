# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A control node may change hosts if they are new, or if it has the files of their environment."""

from __future__ import annotations

import datetime
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import ownership
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import (
    ControlNodePki,
    HostTrust,
    certificate_fingerprint,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from cryptography import x509

NOW = datetime.datetime(2026, 11, 29, tzinfo=datetime.UTC)
SERVER_CA_FILE, DATABASE_CA_FILE, MONITORING_CA_FILE = "/etc/ssod/tls/ca.pem", "/etc/postgresql/tls/ca.pem", "/etc/prometheus/holdfast/tls/ca.pem"


def new_ca(environment: str = "prod") -> x509.Certificate:
    return x509.load_pem_x509_certificate(ca.create_ca_certificate(ca.generate_private_key_pem(), environment, 10, NOW))


OUR_CA, NEXT_CA, OTHER_CA, ELSEWHERE = new_ca(), new_ca(), new_ca(), new_ca("test")


def host(name: str, *authorities: x509.Certificate, path: str = SERVER_CA_FILE, **more: t.Any) -> HostTrust:
    return HostTrust(name, {path: authorities} if authorities else {}, **more)


def node(*known: x509.Certificate, **more: t.Any) -> ControlNodePki:
    return ControlNodePki("prod", "/home/a/prod/pki", {certificate_fingerprint(each) for each in known}, has_ca=bool(known), **more)


LOST = ["/home/a/prod/pki/ca.pem", "/home/a/prod/pki/ca.key", "/home/a/prod/backup/passphrase"]
UNREACHABLE = HostTrust("m1", unreachable_reason="no route to host")

ALLOWED = {
    "a new environment": (node(missing=LOST), [host("m1"), host("db1")]),
    "an environment that is here": (node(OUR_CA), [host("m1", OUR_CA), host("db1", OUR_CA, path=DATABASE_CA_FILE), host("new")]),
    "between two CAs": (node(OUR_CA, NEXT_CA), [host("m1", OUR_CA, NEXT_CA), host("m2", OUR_CA)]),
    "a host that does not answer, where the CA is here": (node(OUR_CA), [UNREACHABLE, host("m2", OUR_CA)]),
    "a new environment whose Prometheus does not answer": (node(), [host("m1"), HostTrust("mon", unreachable_reason="timeout", is_monitoring_only=True)]),
    "a new environment, one server of which does not answer": (node(), [UNREACHABLE, host("db1", is_first=True)]),
    "a new environment, as somebody says": (node(is_new=True), [UNREACHABLE, host("m2")]),
    "a CA that was made before the hosts": (node(OUR_CA), [host("m1")]),
    "who watches still has the CA of before": (node(NEXT_CA), [host("m1", NEXT_CA), host("mon", OUR_CA, path=MONITORING_CA_FILE, is_monitoring_only=True)]),
    "a new environment cannot lack a passphrase": (node(unusable=["missing on this control node: passphrase"]), [host("m1")]),
}

REFUSED = {
    "another control node": (
        node(missing=LOST),
        [host("m1", OUR_CA), host("db1", OUR_CA, path=DATABASE_CA_FILE)],
        ["db1, m1: environment prod", *LOST, "sso_control_dir"],
    ),
    "one of the same name": (node(OTHER_CA), [host("m1", OUR_CA)], ["m1: environment prod", "is a different one, even if it has the same name"]),
    "a host of another environment": (node(OUR_CA), [host("m1", OUR_CA), host("s9", ELSEWHERE)], ["s9: environment test", "remove_server.yml", SERVER_CA_FILE]),
    "another environment watches": (
        node(OUR_CA),
        [host("m1", OUR_CA), host("mon", ELSEWHERE, path=MONITORING_CA_FILE, is_monitoring_only=True)],
        ["mon: environment test"],
    ),
    "only one that watches tells": (node(), [host("m1"), host("mon", OUR_CA, path=MONITORING_CA_FILE, is_monitoring_only=True)], ["mon: environment prod"]),
    "PostgreSQL is of another one": (node(OUR_CA), [host("m1", OUR_CA), host("db1", OTHER_CA, path=DATABASE_CA_FILE)], ["db1", DATABASE_CA_FILE]),
    "the environment was renamed": (
        node(others={certificate_fingerprint(ELSEWHERE): "/home/a/test"}),
        [host("m1", ELSEWHERE)],
        ["that CA is in /home/a/test", "set sso_environment back"],
    ),
    "nobody knows": (node(missing=LOST), [UNREACHABLE, host("m2")], ["m1: no route to host", "sso_environment_is_new=true", *LOST]),
    "one that answers settles it": (node(is_new=True), [UNREACHABLE, host("m2", OUR_CA)], ["m2: environment prod"]),
    "the key is missing": (
        node(OUR_CA, missing=LOST[1:2], unusable=[f"missing on this control node: {LOST[1]}"]),
        [host("m1", OUR_CA)],
        [LOST[1], "if it is lost"],
    ),
}


@pytest.mark.parametrize("case", ALLOWED)
def test_control_node_may_change_new_hosts_and_its_own(case: str) -> None:
    assert ownership.check_host_ownership(*ALLOWED[case]).refusals == []


@pytest.mark.parametrize("case", REFUSED)
def test_control_node_without_the_environments_files_is_refused(case: str) -> None:
    here, hosts, words = REFUSED[case]
    refusals = ownership.check_host_ownership(here, hosts).refusals
    assert refusals[0].startswith("refused: ")
    assert [word for word in words if word not in "\n".join(refusals)] == []


def test_previous_ca_on_a_prometheus_host_counts_as_known() -> None:
    """The role that replaces the CA on this host checks no other host. So it must know both CAs."""
    verdict = ownership.check_host_ownership(*ALLOWED["who watches still has the CA of before"])
    assert set(verdict.known) == {certificate_fingerprint(OUR_CA), certificate_fingerprint(NEXT_CA)}


@pytest.mark.parametrize(
    ("directory", "is_read"),
    [("/inv/holdfast", True), ("/inv", True), ("/inv/.holdfast", False), ("/inv/.a/b", False), ("/inv/group_vars/holdfast", False), ("/holdfast", False)],
)
def test_folder_that_ansible_reads_as_inventory_is_detected(directory: str, is_read: bool) -> None:
    assert ownership.is_read_as_inventory(directory, ["/other", "/inv"]) is is_read


def test_cas_of_the_first_release_are_recognised() -> None:
    for name in ("Holdfast prod CA", "Holdfast prod CA 2026-11-29", OUR_CA.subject.rfc4514_string().removeprefix("CN=")):
        host_files = ownership._HOLDFAST_CA_NAME_PATTERN.fullmatch(name)
        assert host_files
        assert host_files["environment"] == "prod"


def test_certificates_are_parsed_from_the_output_of_a_host() -> None:
    pem = x509_pem(OUR_CA)
    output = f"== 644 root root /etc/ssod/tls/server.pem\nx\n\n== 600 root root {SERVER_CA_FILE}\n{pem}{x509_pem(NEXT_CA)}\n"
    files = ownership.parse_host_files(output)
    assert files["/etc/ssod/tls/server.pem"] == ownership.HostFile("644 root root", b"x")
    assert files[SERVER_CA_FILE].permissions == "600 root root"
    assert HostTrust.from_output("m1", output) == HostTrust("m1", {SERVER_CA_FILE: [OUR_CA, NEXT_CA]})
    assert HostTrust.from_output("m1", "") == HostTrust("m1")


def x509_pem(certificate: x509.Certificate) -> str:
    from cryptography.hazmat.primitives.serialization import Encoding

    return certificate.public_bytes(Encoding.PEM).decode()
