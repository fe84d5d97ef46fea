"""A client whose certificate comes from certbot."""

from __future__ import annotations

import json

from support.certbot import DATABASE, file_serial, renew
from support.environment import Environment
from support.waiting import wait_for

DELIVERED = "systemd-creds decrypt /etc/ssoctl/credentials/logrotate.service/password -"


def test_client_installs_its_renewed_certificate_and_is_removed(env: Environment) -> None:
    env.api("m1", "PUT", "/v1/applications/web", {"enabled": True, "users": [f"certificate:{DATABASE}"], "fields": [{"name": "password"}]})
    env.api("m1", "PUT", "/v1/applications/web/config/db", {"properties": {"password": "first"}})
    delivery = {"credential": "password", "value": "web/db/password", "unit": "logrotate"}
    inventory = env.state / "with-client.json"
    inventory.write_text(json.dumps({"sso_clients": {"hosts": {DATABASE: {"sso_deliveries": [delivery]}}}}))
    with env.using(inventories=[inventory, *env.inventories]):
        env.run_playbook("site")
        assert env.ssh(DATABASE, DELIVERED).strip() == "first"
        serial = renew(env, DATABASE)
        wait_for(lambda: file_serial(env, DATABASE, "/etc/ssoctl/tls/server.pem") == serial, "the client has its new certificate")
        assert env.ssh(DATABASE, "ssoctl exec web db -- printenv PASSWORD").strip() == "first"
        env.run_playbook("remove_client", "-e", f"sso_removed_client={DATABASE}")
    assert "has been revoked" in env.host(DATABASE).run("ssoctl config get web db").stderr
    assert not env.host(DATABASE).file("/etc/systemd/system/holdfast-certificate-client.timer").exists
    # Prometheus has the same key, and later tests need it.
    key = env.api("m1", "GET", "/v1/revocations")["revocations"][0]["key"]
    env.api("m1", "DELETE", f"/v1/revocations/{key}")
