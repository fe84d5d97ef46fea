"""What the certificate of a client gets: before and after a new CA, after a rebuild, and after its removal."""

from __future__ import annotations

import pytest
from support import admin_key
from support.administrators import Administrator
from support.billing import Billing
from support.environment import Environment
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.order(1)]


def http_status(env: Environment, host: str, server: str, path: str, tls: str = "/etc/ssoctl/tls") -> str:
    files = f"--cacert {tls}/ca.pem --cert {tls}/server.pem --key {tls}/server.key"
    return env.ssh(host, f"curl --silent {files} --output /dev/null --write-out '%{{http_code}}' https://{env.address(server)}:7443/v1/{path}")


def delete_records(env: Environment, client: str) -> None:
    """Delete the servers' copies of a client's certificates, so that only the SSO database knows its key."""
    is_of_client = f"openssl x509 -noout -subject -in $each | grep -q 'client {client}'"
    for server in env.servers:
        assert env.ssh(server, f"for each in {admin_key.DIRECTORY}/host-*.pem; do if {is_of_client}; then rm -v $each; fi; done")


def test_certificate_gets_neither_another_application_nor_the_keyring(env: Environment, clients: Billing) -> None:
    for server in env.servers:
        assert http_status(env, "web1", server, "applications/billing/config/db?reveal=true") == "200"
        assert http_status(env, "web1", server, "applications/payroll/config/db?reveal=true") == "403"
        assert http_status(env, "web1", server, "peer/keyring") == "403"
    assert "SSL server : No" in env.ssh("web1", "openssl x509 -in /etc/ssoctl/tls/server.pem -noout -purpose")
    other_user = env.host("web1").run("runuser -u billing -- ssoctl config get billing db")
    assert other_user.rc == 3 and "sso_client_group" in other_user.stderr


def test_new_ca_reaches_the_clients_and_one_that_was_off_catches_up(env: Environment, clients: Billing) -> None:
    service, old_ca = clients.invocation("web1", "holdfast-deliver"), env.ssh("web1", "cat /etc/ssoctl/tls/ca.pem")
    env.power("off", "web2")
    assert "the client web2 does not answer" in env.run_playbook("rotate_ca", "-e", "sso_ca_rotate=now", "-e", "sso_ca_drop=true").text
    assert old_ca not in env.ssh("web1", "cat /etc/ssoctl/tls/ca.pem")
    clients.change_password()
    clients.wait_until_used("web1")
    assert clients.invocation("web1", "holdfast-deliver") == service
    env.power("on", "web2")
    assert "renew_certificates.yml" in env.host("web2").run("ssoctl config get billing db").stderr
    env.run_playbook("renew_certificates", "--limit", "web2")
    clients.wait_until_used()


def test_old_machine_of_a_rebuilt_client_gets_nothing(env: Environment, clients: Billing) -> None:
    """No server has a copy of the old certificate, and the first server does not answer."""
    delete_records(env, "web1")
    env.ssh("web1", "mv /etc/ssoctl/tls /etc/ssoctl/old")
    env.ssh("m1", "systemctl stop ssod")
    try:
        env.run_playbook("site", "--limit", "web1")
    finally:
        env.ssh("m1", "systemctl start ssod")
    env.wait_until_healthy()
    for server in env.servers:
        assert [http_status(env, "web1", server, "applications/billing/config/db", f"/etc/ssoctl/{each}") for each in ("old", "tls")] == ["403", "200"]
    env.ssh("web1", "rm -r /etc/ssoctl/old")
    clients.change_password()
    clients.wait_until_used()


def test_removed_client_gets_nothing_and_keeps_its_files(env: Environment, clients: Billing) -> None:
    assert "check the name" in env.run_failing_playbook("remove_client", "-e", "sso_removed_client=web9").text
    env.run_playbook("remove_client", "-e", "sso_removed_client=web1", "--check")
    assert http_status(env, "web1", "m1", "applications/billing/config/db") == "200"
    assert "taken out of: application billing" in env.run_playbook("remove_client", "-e", "sso_removed_client=web1").text
    assert env.api("m1", "GET", "/v1/applications/billing")["users"] == ["certificate:web2"]
    assert [http_status(env, "web1", server, "applications/billing/config/db") for server in env.servers] == ["403", "403"]
    assert not env.host("web1").file("/etc/systemd/system/holdfast-deliver.service").exists
    assert clients.served_by_nginx("web1") == clients.password
    assert env.run_playbook("remove_client", "-e", "sso_removed_client=web1").changes == []
    assert "web1 - REVOKED" in env.run_playbook("status").text
    assert "has been revoked" in env.run_failing_playbook("site", "--limit", "web1").text


def test_client_that_is_removed_while_it_is_off_gets_nothing_after_its_boot(env: Environment, clients: Billing) -> None:
    """The administrator has no admin key, and no server has a copy of the certificate."""
    delete_records(env, "web2")
    env.power("off", "web2")
    assert "web2 does not answer" in Administrator(env).run_playbook("remove_client", "-e", "sso_removed_client=web2").text
    old = clients.password
    clients.change_password()
    env.power("on", "web2")
    wait_for(lambda: "has been revoked" in env.ssh("web2", "journalctl --boot --unit holdfast-deliver"), "the servers refuse web2")
    assert old in env.ssh("web2", "cat /etc/billing/app.json")


def test_removed_client_can_be_added_again(env: Environment, clients: Billing) -> None:
    for host in ("web1", "web2"):
        env.ssh(host, "rm -r /etc/ssoctl/tls")
    assert env.api("m1", "GET", "/v1/applications/billing")["users"] == []
    clients.allow("web1", "web2")
    env.run_playbook("site", "--limit", "web")
    clients.wait_until_used()
