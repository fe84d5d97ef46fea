# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The servers keep each certificate and each revocation. A run uses the union of what the environment's CAs have signed."""

import datetime
import itertools

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import TLS, Failed, Host, Laptop, World
from cryptography import x509

NOW = authorities.utc_now()


def revoke(laptop: Laptop, *serials: int, key: str = "") -> bool:
    revoked = [{"serial": f"{each:x}", "key": key, "revoked_at": "2027-01-02T03:04:05Z"} for each in serials]
    return bool(laptop.begin("remove_server", _sso_revoked_certificates=revoked).change("_ca", act="revoke")["changed"])


def read_lists(laptop: Laptop) -> list[set[int]]:
    """The serial numbers in each list that PostgreSQL would get."""
    session = laptop.begin("site").session
    pems = records.join_crls(session.state, session.records).encode().split(b"-----BEGIN")[1:]
    return [{each.serial_number for each in x509.load_pem_x509_crl(b"-----BEGIN" + pem)} for pem in pems]


def test_revocations_on_different_servers_add_up(running: World) -> None:
    assert read_lists(running.alice) == []
    for serial, off in ((1, ["m2", "s1"]), (2, ["m1", "m2"])):
        running.switch_off(*off)
        assert [revoke(running.alice, serial) for _run in range(2)] == [True, False]
    running.switch_off()
    running.bob.site()
    running.switch_off("m1", "s1")
    assert read_lists(running.bob) == [{1, 2}]


def test_list_that_only_postgresql_has_is_kept(running: World) -> None:
    crl = ca.update_crl(records.load_authority(running.alice.state.issuer), None, [ca.Revocation(7, NOW)], NOW)
    running.hosts["db1"].files[f"{TLS}/revoked.crl"] = crl.decode()
    revoke(running.alice, 1)
    assert read_lists(running.bob) == [{1, 7}]


def test_each_ca_lists_what_an_earlier_one_has_revoked(running: World) -> None:
    revoke(running.alice, 1)
    running.alice.rotate_ca("trust")
    revoke(running.bob, 2)
    assert read_lists(running.alice) == [{1, 2}, {1, 2}]
    running.bob.rotate_ca("issue", "drop")
    assert read_lists(running.alice) == [{1, 2}]


def test_revocation_covers_every_certificate_of_the_key(running: World) -> None:
    """The SSO database knows only one of them, because ssod was down when its host got the other."""
    (long,) = load_certificates(running.hosts["s1"].certificate.encode())
    running.alice.site(sso_certificate_days=60)
    (short,) = load_certificates(running.hosts["s1"].certificate.encode())
    revoke(running.bob, short.serial_number, key=certificate_key_hash(short))
    assert read_lists(running.alice) == [{short.serial_number, long.serial_number}]
    with pytest.raises(Failed, match="on s1 was revoked"):
        running.alice.site()


def test_what_another_ca_has_signed_is_neither_used_nor_spread(running: World) -> None:
    stranger = State(authorities=[authorities.make_authority(authorities.Settings("prod", uses_ca=True, days=10))])
    request, spec = ca.create_csr(ca.generate_private_key_pem()), ca.client_host_spec("billing", None)
    planted = records.make_record(records.PROGRAM, ca.issue_certificate(records.load_authority(stranger.issuer), request, spec, NOW))
    planted |= records.sign_missing_crls(stranger, {}, NOW, [ca.Revocation(1, NOW)])
    planted |= dict.fromkeys(("crl-1.pem", "host-1.pem"), "-----BEGIN X509 CRL-----\n\udcff\n-----END X509 CRL-----\n")
    before = running.read_disks()["m1"]
    running.hosts["s1"].directory |= planted
    assert planted.keys().isdisjoint(running.alice.site().session.records)
    assert running.read_disks()["m1"] == before


def test_altered_record_is_repaired_from_another_server(running: World) -> None:
    before = running.read_disks()
    files = running.hosts["m1"].directory
    for name, text in zip([name for name in files if name != "state"], itertools.cycle(["", "altered"]), strict=False):
        files[name] = text
    running.bob.site()
    assert running.read_disks() == before


def test_certificate_waits_for_five_servers_and_its_own_host_at_most(running: World) -> None:
    running.hosts |= {f"s{number}": Host() for number in range(2, 7)}
    running.alice.begin("site").certify()
    newest = running.hosts["s6"].certificate
    assert [name for name, host in running.servers.items() if newest in host.directory.values()] == ["m1", "m2", "s1", "s2", "s3", "s6"]
    running.alice.site()
    assert all(newest in host.directory.values() for host in running.servers.values())


def test_expired_ca_is_replaced_only_on_request_and_keeps_its_revocations(running: World) -> None:
    revoke(running.alice, 1)
    valid = running.alice.state
    running.alice.site(sso_ca_rotate="now")
    assert running.alice.state == valid
    with pytest.MonkeyPatch.context() as patch:
        future = type("Future", (datetime.datetime,), {"now": classmethod(lambda _class, _zone: NOW + datetime.timedelta(days=4000))})
        patch.setattr(datetime, "datetime", future)
        assert not running.alice.begin("site").change("_ca", act="make")["changed"]
        assert running.alice.begin("site", sso_ca_rotate="now").change("_ca", act="make")["changed"]
    state = running.bob.state
    assert (state.former, len(state.authorities), read_lists(running.bob)) == ([valid.issuer.pem], 1, [{1}])
