"""A restart of the master and a network failure of 10 s cause no alert. A master without power causes one within 30 s. Then the rulebook
either promotes a standby, exactly once, or asks a person to approve the promotion.

Alerts are read from Alertmanager, which would send them to people. The timeline of the incident comes from Prometheus' own series.
"""

from __future__ import annotations

import json
import time
from typing import Any
from urllib.parse import quote, urlsplit

import incidents
from events import Listener, refuses_clusters
from probes import Probes
from story import PROJECT, Environment, PromiseBroken, promise, read_answer, say, wait_for, write_report

env = Environment("mol-monitoring", PROJECT / "inventories" / "standby" / "groups.yml")
PROMETHEUS = "http://127.0.0.1:9090/api/v1"
UP = 'sum(up{job="ssod"})'
SERVERS = 3
SCRAPE_SECONDS = 3
ALERTMANAGER = "http://127.0.0.1:9093/api/v2"


def ask(url: str) -> Any:
    """The answer to a request from the monitoring host. bash sends it, because Python would need 0.1 s to start."""
    parts = urlsplit(url)
    request = f"GET {parts.path}?{parts.query} HTTP/1.0\r\n\r\n".encode()
    status, document = read_answer(env.ssh_bytes("db1", f"exec 3<>/dev/tcp/{parts.hostname}/{parts.port} && cat >&3 && cat <&3", stdin=request))
    if status != 200:
        raise PromiseBroken(f"{url}: {status} {document}")
    return document


def alerts() -> dict[str, Any]:
    """The current alerts of Alertmanager, by name."""
    return {alert["labels"]["alertname"]: alert for alert in ask(f"{ALERTMANAGER}/alerts")}


def query(expression: str) -> list[Any]:
    return ask(f"{PROMETHEUS}/query?query={quote(expression)}")["data"]["result"]


def value(expression: str) -> float | None:
    found = query(expression)
    return float(found[0]["value"][1]) if found else None


def masters() -> float | None:
    return value("sum(ssod_master_active)")


def well(servers: int = SERVERS) -> bool:
    return value(UP) == servers and masters() == 1


def calm(what: str) -> None:
    """Wait until every server is scraped again, and check that there was no alert and no promotion since the tests began."""
    wait_for(well, f"all is well again after {what}", 60)
    told = [alert for alert in query('max_over_time(ALERTS{alertstate="firing"}[10m])') if alert["metric"]["alertname"] == "SsoMasterLost"]
    promise(told == [] and "SsoMasterLost" not in alerts(), f"{what} is no alert")
    promise(listener.answered() == 0 and epoch() == first_epoch, "and no promotion")


def epoch() -> int:
    return int(env.must_ask("s1", "GET", "/v1/status")["environment"]["epoch"])


def first(condition: str, after: float) -> float:
    """The first time after `after` at which a condition was true in Prometheus. Both times are seconds since 1970."""
    seen = wait_for(lambda: value(f"min_over_time(timestamp({condition} and timestamp({condition}) >= {after:.3f})[5m:1s])"), condition, 60)
    return float(seen or 0)


def timeline(lost: float, new_master: str, new_epoch: int) -> dict[str, float]:
    """The incident according to the metrics, in seconds after the power was cut."""
    attached = f'(ssod_attached{{server="s1"}} == 1 and ssod_can_encrypt{{server="s1"}} == 1 and ssod_epoch{{server="s1"}} == {new_epoch})'
    times = {
        "last_seen": value('max_over_time(timestamp(ssod_master_active{server="m1"} == 1)[5m:1s])') or 0.0,
        "alerted": first('ALERTS{alertname="SsoMasterLost",alertstate="firing"}', lost),
        "promoted": first(f'(ssod_master_active{{server="{new_master}"}} == 1)', lost),
        "attached": first(attached, lost),
    }
    for name, at in times.items():
        say(f"    {name:<10} {at - lost:+6.1f} s")
    return {name: round(at - lost, 1) for name, at in times.items()}


Probes(env, ["m1", "m2", "s1"]).equip("s1")
wait_for(well, "all servers are watched", 60)
names = {rule["name"] for group in ask(f"{PROMETHEUS}/rules")["data"]["groups"] for rule in group["rules"]}
promise("SsoMasterLost" in names, f"Prometheus has the rules: {len(names)}")
wait_for(lambda: alerts() == {}, "a healthy environment has no alert", 30)
SHOWN = "openssl x509 -noout -serial -in /etc/prometheus/holdfast/tls/server.pem"
old = env.ssh("db1", SHOWN)
env.must("holdfast.sso.renew_certificates", "-e", "sso_certificate_renew_days=398")
promise(env.ssh("db1", SHOWN) != old, "Prometheus gets a new certificate with the others")
first(f"{UP} == {SERVERS}", time.time() + 2 * SCRAPE_SECONDS)

listener = Listener(env)
refuses_clusters(env)
listener.prepare("promote", 5)
first_epoch = epoch()
with listener.hearing():
    promise(listener.tell(listener.alert(), certificate=False) != 0, "a message without a certificate of the environment is refused")
    # This run also connects Alertmanager and the servers to the listener.
    changed = env.state / "changed.yml"
    changed.write_text(json.dumps({"all": {"vars": {"sso_refresh_interval": 50}}}), encoding="utf-8")
    env.inventories.append(changed)
    restarted = [change for change in env.must("holdfast.sso.site").changes if ": Restart ssod on " in change]
    promise(len(restarted) == SERVERS, f"site.yml restarts all servers, as an upgrade does: {restarted}")
    calm("a rolling restart")
    env.ssh("m1", "systemctl restart ssod")
    calm("a restart of the master")
    env.power("cut", "m1")
    time.sleep(10)  # the length of the fault itself
    env.power("join", "m1")
    calm("a network that was gone for 10 s")
    listener.tell(listener.alert())
    wait_for(lambda: listener.answered() == 1, "the playbook runs for a false alert", 60)
    promise("nothing is done" in listener.words() and epoch() == first_epoch, "it changes nothing, because the master is active")

    say("the master loses its power, and no person intervenes")
    lost = time.time()
    env.power("off", "m1")
    told = wait_for(lambda: alerts().get("SsoMasterLost"), "Alertmanager has the alert", 60)
    seconds = time.time() - lost
    promise(seconds <= 30, f"the alert is sent after {seconds:.1f} s, with 30 s allowed")
    promise(told["annotations"]["runbook_url"].endswith("/master-lost.md"), "the alert links to its runbook")
    wait_for(lambda: epoch() > first_epoch, "the standby is promoted", 60)
    new_epoch = epoch()
    incident = timeline(lost, "m2", new_epoch)
    promise(incident["attached"] < 60, f"encryption is back on the other servers {incident['attached']:.1f} s after the power went, with 60 s allowed")
    answers = listener.answered()
    listener.tell(listener.alert())
    listener.tell(listener.alert())
    wait_for(lambda: listener.answered() > answers, "the alert is repeated, and the playbook runs again", 90)
    promise(epoch() == new_epoch, "it never promotes twice")
    promise("Alertmanager/" in listener.words() and "'ssod'" in listener.words(), "both Alertmanager and the webhook of a server reported the loss")
wait_for(lambda: "SsoMasterLost" not in alerts(), "the alert is resolved", 60)
down = wait_for(lambda: alerts().get("SsoServerDown"), "there is an alert for the host that is off", 90)
promise(down["labels"]["server"] == "m1", "the alert names the host")

say("a promotion needs a person's approval")
env.power("on", "m1")
wait_for(well, "m1 is a standby", 90)
listener.prepare("ask", 0)
with listener.hearing():
    env.power("off", "m2")
    wait_for(listener.open_promotions, "the promotion is open", 90)
    text = listener.open_promotions()[0].read_text(encoding="utf-8")
    promise(f"sso_new_master=m1 -e sso_expected_epoch={new_epoch}" in text, "it contains the command that promotes m1")
    wait_for(lambda: listener.asked.exists() and listener.asked.read_text(encoding="utf-8").strip() == text.strip(), "a person is asked exactly once", 30)
    promise(epoch() == new_epoch, "nothing is promoted before a person approves")
    yes = {"promote": "yes", "environment": listener.variables()["sso_environment"], "epoch": new_epoch}
    listener.tell(yes)
    wait_for(lambda: epoch() > new_epoch and masters() == 1, "m1 is promoted after the approval", 60)
    answers = listener.answered()
    listener.tell(yes)
    wait_for(lambda: listener.answered() > answers, "the playbook runs for a second approval", 60)
    promise(epoch() == new_epoch + 1, "and does nothing")
env.power("on", "m2")
wait_for(well, "m2 is a standby", 90)

write_report(
    "monitoring",
    {
        "hosts": {"db1": "bookworm", "m1": "trixie", "m2": "bookworm", "s1": "bookworm"},
        "figures": {
            "lost_to_alerted_seconds": round(seconds, 1),
            "lost_to_attached_seconds": incident["attached"],
            "timeline": incident,
        },
    },
)
incidents.tell(env, ask)
