"""Deliveries to real places and real units: a home, /run, an instance, nginx with TLS, and a unit that a person has stopped."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from support.billing import Billing
from support.environment import Environment
from support.report import Report
from support.waiting import wait_for

HOST, APPLICATION = "web1", "/v1/applications/places"
CERTIFICATE, KEY = "/etc/nginx/tls/site.pem", "/etc/nginx/tls/site.key"
UNITS = {
    "worker@": "ExecStart=sleep infinity",
    "stubborn": "RuntimeDirectory=stubborn\nExecStart=sh -c 'trap \"exit 1\" TERM; sleep infinity & wait'",
}
SITE = f"server {{ listen 127.0.0.1:8443 ssl; ssl_certificate {CERTIFICATE}; ssl_certificate_key {KEY}; access_log off; return 200; }}"
ASK_NGINX = "while sleep 0.1; do curl -sk -o /dev/null -w '%{http_code}\\n' https://127.0.0.1:8443/ >>/run/tls.log; done"


def store(env: Environment, name: str, value: str) -> None:
    env.api("m1", "PUT", f"{APPLICATION}/config/{name}", {"properties": {"value": value}})


def make_pair(directory: Path, name: str) -> tuple[str, str]:
    options = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}"]
    subprocess.run(["openssl", "req", "-x509", *options, "-out", "pem", "-keyout", "key"], cwd=directory, check=True, capture_output=True)
    return (directory / "pem").read_text(), (directory / "key").read_text()


def template(directory: Path, name: str, escape: str = "raw", before: str = "") -> str:
    (path := directory / f"{name}-{escape}.j2").write_text(f"{before}@sso(places/{name}/value|{escape})\n")
    return str(path)


@pytest.fixture(scope="module")
def deliveries(env: Environment, clients: Billing, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[dict[str, str]]]:
    directory = tmp_path_factory.mktemp("places")
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": [f"certificate:{HOST}"], "fields": [{"name": "value", "masked": True}]})
    values = dict(zip(("certificate", "key"), make_pair(directory, "first"), strict=True)) | {"small": "a:b", "large": "x", "huge": "x" * (1 << 20)}
    for name, value in values.items():
        store(env, name, value)
    for name, lines in UNITS.items():
        env.ssh(HOST, f"cat >/etc/systemd/system/{name}.service", stdin=f"[Service]\n{lines}\n".encode())
    env.ssh(HOST, "mkdir -p /var/lib/prometheus/node-exporter; systemctl daemon-reload; systemctl start stubborn")
    deliveries = [
        {"template": template(directory, "certificate"), "dest": CERTIFICATE, "reload": "nginx", "check": "nginx -t"},
        {"template": template(directory, "key"), "dest": KEY, "reload": "nginx"},
        {"template": template(directory, "small", "pgpass", "*:*:*:me:"), "dest": "/root/.pgpass"},
        {"template": template(directory, "small"), "dest": "/run/secrets/app/small", "restart": "stubborn", "spread": "0s", "settle": "2s"},
        {"credential": "shared", "value": "places/small/value", "unit": "worker@"},
        {"credential": "own", "value": "places/large/value", "unit": "worker@one"},
    ]
    assert "After a boot, it is missing" in env.run_playbook("site", "--limit", HOST, "-e", json.dumps({"sso_deliveries": deliveries})).text
    yield deliveries
    env.ssh(HOST, "rm -f /etc/nginx/conf.d/tls.conf; systemctl stop stubborn 'worker@*' ask-nginx", check=False)
    env.run_playbook("site", "--limit", HOST)
    env.ssh(HOST, f"rm -f {KEY} /root/.pgpass")
    clients.wait_until_used(HOST)


pytestmark = pytest.mark.usefixtures("deliveries")


def test_nginx_serves_tls_while_its_certificate_is_stored_before_its_key(env: Environment, clients: Billing, tmp_path: Path, report: Report) -> None:
    env.ssh(HOST, "cat >/etc/nginx/conf.d/tls.conf && systemctl restart nginx", stdin=SITE.encode())
    certificate, key = make_pair(tmp_path, "second")
    store(env, "certificate", certificate)
    clients.wait_for_state(HOST, CERTIFICATE, "failed")
    env.ssh(HOST, "systemctl restart nginx; cat >/run/ask.sh; systemd-run --unit ask-nginx sh /run/ask.sh", stdin=ASK_NGINX.encode())
    wait_for(lambda: int(env.ssh(HOST, "cat /run/tls.log | wc -l")) >= 500, "nginx has answered for a minute")
    assert f'{{delivery="{CERTIFICATE}",state="failed"}} 1' in env.ssh(HOST, "runuser -u nobody cat /var/lib/prometheus/node-exporter/*.prom")
    store(env, "key", key)
    wait_for(lambda: "CN=second" in env.ssh(HOST, "curl -skv https://127.0.0.1:8443/ 2>&1"), "nginx has the new certificate")
    clients.wait_until_current(HOST)
    answers = env.ssh(HOST, "systemctl stop ask-nginx; cat /run/tls.log").split()
    report.figures["requests while a certificate waits for its key"] = len(answers)
    assert set(answers) == {"200"}


def test_unit_that_a_person_has_stopped_stays_stopped_although_it_has_failed(env: Environment, clients: Billing) -> None:
    assert env.ssh(HOST, "systemctl stop stubborn; systemctl is-active stubborn", check=False) == "failed\n"
    store(env, "small", "c:d")
    wait_for(lambda: env.ssh(HOST, "cat /run/secrets/app/small") == "c:d\n", "the file has the value")
    clients.wait_until_current(HOST)
    assert env.ssh(HOST, "systemctl is-active stubborn; cat /root/.pgpass", check=False) == "failed\n*:*:*:me:c\\:d\n"


def test_instance_loads_the_credential_of_its_template_and_the_largest_that_is_delivered(env: Environment, clients: Billing) -> None:
    name, size = "worker@one.service:own", 1_040_000
    store(env, "large", "x" * size)
    wait_for(lambda: clients.status(HOST)[name]["versions"] == {"places/large": 2}, "the credential is there")
    store(env, "large", "x" * (1 << 20))
    clients.wait_for_state(HOST, name, "failed")
    sizes = "systemctl start worker@one; cd /proc/$(systemctl show -P MainPID worker@one)/root/run/credentials/worker@one.service && stat -c '%n %s' *"
    wait_for(lambda: env.ssh(HOST, sizes, check=False) == f"own {size}\nshared 3\n", "the unit has both credentials")
    store(env, "large", "x")


def test_new_delivery_to_a_place_that_cannot_work_is_refused(env: Environment, deliveries: list[dict[str, str]]) -> None:
    def refusal(*more: dict[str, str]) -> str:
        run = env.run_failing_playbook("site", "--limit", HOST, "-e", json.dumps({"sso_deliveries": [*deliveries, *more]}))
        assert run.changes == []
        return run.text

    credential = {"credential": "huge", "value": "places/huge/value", "unit": "worker@two"}
    text = refusal(deliveries[3] | {"dest": "/run/stubborn/small"}, credential | {"unit": "fstrim.timer"})
    assert "systemd deletes this file whenever stubborn.service stops" in text and "fstrim.timer starts no process" in text
    assert "systemd would not start worker@two.service" in refusal(credential)


def test_file_in_memory_is_back_after_a_boot(env: Environment, clients: Billing) -> None:
    env.power("off", HOST)
    env.power("on", HOST)
    wait_for(lambda: env.ssh(HOST, "runuser -u nobody ls /run/secrets/app", check=False) == "small\n", "the file is back")
    clients.wait_until_current(HOST)
