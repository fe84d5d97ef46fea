# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The removal of a client revokes its own keys, and no others."""

from __future__ import annotations

import datetime

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.removal import (
    describe_removal,
    find_former_certificates,
    list_known_certificates,
    list_next_steps,
    removal_errors,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

NOW = datetime.datetime.now(datetime.UTC)


def test_keys_come_from_the_records_and_from_the_host() -> None:
    key = ca.generate_private_key_pem()
    authority = ca.load_ca(ca.create_ca_certificate(key, "test", 10, NOW), key)
    postgresql = ca.CertificateSpec("web1", ca.subject_alternative_names(["web1"]), None)
    specs = [ca.client_host_spec("Web1", None), ca.client_host_spec("Web1", None), ca.client_host_spec("web2", None), postgresql]
    issued = [ca.issue_certificate(authority, ca.create_csr(ca.generate_private_key_pem()), spec, NOW) for spec in specs]
    keys, pems = [certificate_key_hash(each) for each in issued], [ca.certificate_to_pem(each) for each in issued]
    recorded = records.collect_records([(records.HOST, pem) for pem in (pems[0], *pems[2:], "damaged")], None)

    def list_keys(name: str, on_host: str) -> list[str]:
        return [each["key"] for each in list_known_certificates(name, recorded, on_host)]

    assert [list_keys("web1", pems[1]), list_keys("web1", pems[2]), list_keys("web9", "damaged \udcff")] == [keys[:2], keys[:1], []]
    removed = [{"name": "web1", "revoked": [{"key": keys[0]}]}, {"name": "web2", "revoked": []}]
    assert find_former_certificates(removed=removed, recorded=recorded) == {keys[2]: pems[2]}


def test_removal_needs_a_client_and_the_database() -> None:
    errors = [removal_errors(name, ["m1"], asked) for name, asked in (("web1", "m1"), ("m1", "m1"), ("", "m1"), ("web1", ""))]
    assert ["".join(each).split(" ")[-1] for each in errors] == ["", "remove_server.yml", "sso_removed_client=HOST", "first"]


def test_server_that_has_not_confirmed_is_named_in_the_report_and_in_a_warning() -> None:
    assert "gets nothing from now on, EXCEPT perhaps from s1." in describe_removal("web1", [], ["s1"], check_mode=False)[0]
    steps = list_next_steps("Web1", ["s1"], has_revoked_key=False)
    assert "certificate:web1. No key of it is known" in steps[0] and steps[-1].startswith("s1: not confirmed")
