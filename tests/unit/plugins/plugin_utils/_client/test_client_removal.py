# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The removal of a client revokes its own keys, and no others."""

from __future__ import annotations

import datetime
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_key_hash
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.removal import Removal, find_former_certificates, plan_removal
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

NOW = datetime.datetime.now(datetime.UTC)


def test_keys_come_from_the_control_node_and_from_the_host(tmp_path: pathlib.Path) -> None:
    key = ca.generate_private_key_pem()
    authority = ca.load_ca(ca.create_ca_certificate(key, "test", 10, NOW), key)
    postgresql = ca.CertificateSpec("web1", ca.subject_alternative_names(["web1"]), None)
    specs = [ca.client_host_spec("Web1", None), ca.client_host_spec("Web1", None), ca.client_host_spec("web2", None), postgresql]
    issued = [ca.issue_certificate(authority, ca.create_csr(ca.generate_private_key_pem()), spec, NOW) for spec in specs]
    keys, pems = [certificate_key_hash(each) for each in issued], [ca.certificate_to_pem(each) for each in issued]
    (tmp_path / "issued").mkdir()
    for number, pem in enumerate([pems[0], *pems[2:], "damaged"]):
        (tmp_path / f"issued/{number}.pem").write_text(pem, encoding="utf-8")

    def plan(name: str, on_host: str) -> dict[str, list[t.Any]]:
        return plan_removal(Removal(name, {"sso_servers": ["m1"]}, str(tmp_path), f"== 644 root root /tls/server.pem\n{on_host}", "m1"))

    assert [each["key"] for each in plan("web1", pems[1])["known"]] == keys[:2]
    assert [each["key"] for each in plan("web1", pems[2])["known"]] == keys[:1]
    assert plan("web9", "") == {"errors": [], "known": []}
    assert "remove_server.yml" in plan("m1", "")["errors"][0]
    removed = [{"name": "web1", "revoked": [{"key": keys[0]}]}, {"name": "web2", "revoked": []}]
    assert find_former_certificates(removed=removed, pki_dir=str(tmp_path)) == {keys[2]: pems[2]}
