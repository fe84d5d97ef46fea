# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which keys the servers list, and when they need no list."""

from __future__ import annotations

import datetime
import hashlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import public_key_der
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.server_keys import FoundKeys, plan_server_keys

NOW = datetime.datetime.now(datetime.UTC)
CA_KEY = ca.generate_private_key_pem()
CA_PEM = ca.create_ca_certificate(CA_KEY, "e", 100, NOW)


class Issued(t.NamedTuple):
    pem: str
    line: str


def issue(name: str, *, for_ssod: bool = False, key: bytes | None = None) -> Issued:
    spec = ca.CertificateSpec(name, ca.subject_alternative_names([name]), 30, for_ssod=for_ssod)
    certificate = ca.issue_certificate(ca.load_ca(CA_PEM, CA_KEY), ca.create_csr(key or ca.generate_private_key_pem()), spec, NOW)
    return Issued(ca.certificate_to_pem(certificate) + CA_PEM.decode(), f"{hashlib.sha256(public_key_der(certificate.public_key())).hexdigest()} {name}")


def plan(*, needs_list: bool = True, **servers: str) -> dict[str, t.Any]:
    return plan_server_keys(FoundKeys(servers, {}, needs_list))


def lines(planned: dict[str, t.Any]) -> list[str]:
    return planned["content"].splitlines()[1:]


M1, S1 = issue("m1"), issue("s1")
LIST = plan(m1=M1.pem, s1=S1.pem)["content"]


def test_every_server_gets_the_keys_of_all_once() -> None:
    first = plan(m1=M1.pem, s1=S1.pem)
    assert (lines(first), first["outdated"]) == ([M1.line, S1.line], ["m1", "s1"])
    assert plan(m1=M1.pem + LIST, s1=S1.pem + LIST)["outdated"] == []


def test_only_the_previous_key_stays_beside_a_new_one() -> None:
    second, third = issue("m1"), issue("m1")
    renewed = plan(m1=second.pem + LIST, s1=S1.pem + LIST)
    assert lines(renewed) == [second.line, M1.line, S1.line]
    assert plan(m1=second.pem + renewed["content"], s1=S1.pem + renewed["content"])["outdated"] == []
    assert lines(plan(m1=third.pem + renewed["content"], s1=S1.pem + LIST)) == [third.line, second.line, S1.line]


def test_a_server_that_is_down_keeps_its_keys() -> None:
    new = issue("s2")
    planned = plan(m1=M1.pem + LIST, s1="", s2=new.pem)
    assert (lines(planned), planned["outdated"], planned["missed"]) == ([M1.line, S1.line, new.line], ["m1", "s2"], ["s1"])


def test_a_server_that_has_left_the_inventory_loses_its_keys() -> None:
    assert lines(plan(m1=M1.pem + LIST)) == [M1.line]


def test_the_list_ends_when_every_certificate_is_known_to_have_the_mark() -> None:
    m1, s1 = issue("m1", for_ssod=True).pem + LIST, issue("s1", for_ssod=True).pem + LIST
    assert plan(needs_list=False, m1=m1, s1=S1.pem + LIST)["content"]
    assert plan(needs_list=False, m1=m1, s1="")["content"]
    assert plan(needs_list=True, m1=m1, s1=s1)["content"]
    ended = plan(needs_list=False, m1=m1, s1=s1)
    assert (ended["content"], ended["outdated"]) == ("", ["m1", "s1"])


def test_a_server_that_is_down_does_not_start_a_list() -> None:
    planned = plan(needs_list=False, m1=issue("m1", for_ssod=True).pem, s1="")
    assert (planned["content"], planned["outdated"]) == ("", [])


def test_a_key_of_ssod_in_another_certificate_is_refused() -> None:
    key = ca.generate_private_key_pem()
    services = {"db1": issue("db1", key=key).pem, "m1": issue("m1").pem, "down": ""}
    (error,) = plan_server_keys(FoundKeys({"m1": issue("m1", key=key).pem}, services, True))["errors"]
    assert "on db1 has the private key of ssod on m1" in error


def test_server_that_the_inventory_lacks_keeps_its_key_until_it_is_known_to_be_removed() -> None:
    kept = [S1.line in lines(plan_server_keys(FoundKeys({"m1": M1.pem + LIST}, {}, True, enrolled))) for enrolled in (["m1", "s1"], None, ["m1"])]
    assert kept == [True, True, False]
