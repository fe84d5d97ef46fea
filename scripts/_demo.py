"""Run the demo: print each step, its output and its duration. Started by scripts/demo."""

import json
import logging
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

PROJECT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(PROJECT / "molecule" / "shared"))

from support.environment import Environment
from support.hosts import HostError
from support.waiting import WaitTimeout, wait_for

SPECS: dict[str, list[dict[str, Any]]] = {
    "promotion": [
        {"name": "m1", "release": "trixie", "groups": ["sso_servers", "sso_master"]},
        {"name": "s1", "release": "trixie", "layers": ["postgresql"], "groups": ["sso_servers", "sso_database"]},
    ],
    "embedded": [{"name": "sso1", "release": "trixie", "layers": ["client"], "groups": ["sso_servers"]}],
    "standby": [
        {"name": "db1", "release": "trixie", "layers": ["postgresql"], "groups": ["sso_database"]},
        {"name": "m1", "release": "trixie", "groups": ["sso_servers", "sso_master"]},
        {"name": "m2", "release": "trixie", "groups": ["sso_servers", "sso_standbys"]},
        {"name": "web1", "release": "trixie", "layers": ["web"], "groups": ["web"]},
        {"name": "s1", "release": "trixie", "groups": ["sso_servers"]},
    ],
    "cluster": [
        *({"name": name, "release": "trixie", "layers": ["postgresql", "pacemaker"], "groups": ["sso_cluster", "sso_database"]} for name in ("c1", "c2", "c3")),
        {"name": "s1", "release": "trixie", "groups": ["sso_servers"]},
    ],
}
SAMPLE = "config get sftp-receive orders-in --reveal"
CHANGE_PASSWORD = "openssl rand -hex 12 | ssoctl config put sftp-receive orders-in --ask password"
UNIT = (
    "systemd-run --quiet --wait --pipe --unit orders --property LoadCredential=password:/run/ssod/credentials.sock"
    """ sh -c 'cat "$CREDENTIALS_DIRECTORY/password"'"""
)
# An ordinary program that uses only python3-hvac from Debian.
EXISTING_PROGRAM = """python3 -c '
import hvac
client = hvac.Client("http://127.0.0.1:8200")
answer = client.secrets.kv.v2.read_secret("sftp-receive/orders-in", mount_point="secret")
print(answer["data"]["data"]["password"])'"""
CLIENTS_INVENTORY = PROJECT / "samples" / "clients" / "inventory.yml"
# Just after a reload, nginx may not listen yet.
ASK_NGINX = "curl --silent --retry 5 --retry-connrefused http://127.0.0.1:8080/"
DURATIONS: list[tuple[str, float]] = []


def print_title(text: str) -> None:
    print(f"\n\033[1m{text}\033[0m", flush=True)


def run(environment: Environment, host: str, command: str, *, succeeds: bool = True) -> str:
    """Run a command on a host as root. Prints and returns its output."""
    print(f"[{host}]# {command}", flush=True)
    out = environment.ssh(host, f"{{ {command}; }} 2>&1; echo exit $?")
    text, _word, code = out.rstrip().rpartition("exit ")
    print("\n".join(f"    {line}" for line in text.rstrip().splitlines()), flush=True)
    if (int(code) == 0) is not succeeds:
        raise HostError(f"`{command}` on {host} ended with exit code {code}")
    return text


def ssoctl(environment: Environment, host: str, command: str, *, succeeds: bool = True) -> str:
    return run(environment, host, f"ssoctl {command}", succeeds=succeeds)


class Step:
    """Print the title of a step, and record how long its `with` block takes."""

    def __init__(self, text: str) -> None:
        self._text = text

    def __enter__(self) -> None:
        print_title(self._text)
        self._started = time.monotonic()

    def __exit__(self, kind: object, *_: object) -> None:
        if kind is None:
            DURATIONS.append((self._text, time.monotonic() - self._started))


def boot(name: str, spec: list[dict[str, Any]], *, redfish: bool) -> None:
    subprocess.run(
        [str(PROJECT / "scripts" / "testhosts"), "up", name, "--spec", "/dev/stdin"],
        input=json.dumps({"hosts": spec, "redfish": redfish}), text=True, check=True, stdout=subprocess.DEVNULL,
    )  # fmt: skip


def provision(environment: Environment, *arguments: str) -> None:
    with Step("Provision it with playbooks/site.yml"):
        environment.run_playbook("site", *arguments)
    with Step("Store the sample port configuration (samples/sftp-receive-location.yml)"):
        environment.run_playbook(PROJECT / "samples" / "store_port_configuration.yml")


def promotion(environment: Environment) -> None:
    provision(environment)
    print_title("Read the port configuration with its password")
    before = ssoctl(environment, "s1", SAMPLE)
    with Step("The master m1 loses power"):
        environment.power("off", "m1")
        wait_for(lambda: environment.server("s1")["state"] == "detached", "s1 notices")
    print_title("Without a master, s1 still reads, but refuses a new password")
    ssoctl(environment, "s1", SAMPLE)
    run(environment, "s1", CHANGE_PASSWORD, succeeds=False)
    with Step("Restore the master secret on s1, and promote it, with playbooks/promote_master.yml"):
        environment.run_playbook("promote_master", "-e", "sso_new_master=s1")
    print_title("The new master reads the old password, and stores a new one")
    if ssoctl(environment, "s1", SAMPLE) != before:
        raise HostError("s1 reads another value after the promotion")
    run(environment, "s1", CHANGE_PASSWORD)
    if ssoctl(environment, "s1", SAMPLE) == before:
        raise HostError("s1 still reads the old password")
    ssoctl(environment, "s1", "status")


def embedded(environment: Environment) -> None:
    provision(environment)
    print_title("Read the port configuration with its password")
    ssoctl(environment, "sso1", SAMPLE)
    show_account(environment)
    print_title("A systemd service loads the password of the port configuration, which is in no file")
    ssoctl(environment, "sso1", "unit-credential set sftp-receive orders.service password orders-in password")
    run(environment, "sso1", UNIT)
    print_title("A program that was written for OpenBao reads the same password, without a token")
    run(environment, "sso1", EXISTING_PROGRAM)
    print_title("The audit log shows who did what, and that no entry was changed or removed")
    ssoctl(environment, "sso1", "audit show --since 10m --subject '*tax-gateway*'")
    ssoctl(environment, "sso1", "audit verify")
    print_title("The status")
    ssoctl(environment, "sso1", "status")


def show_account(environment: Environment) -> None:
    """Show a user's own credentials, and a ticket with which a program acts for her."""
    environment.ssh("sso1", "id alice >/dev/null 2>&1 || useradd --system alice")
    with Step("Store an account for alice (samples/store_account.yml)"):
        environment.run_playbook(PROJECT / "samples" / "store_account.yml")
    print_title("Alice can read its password, but the administrator cannot")
    run(environment, "sso1", "runuser -u alice -- ssoctl credentials get tax-gateway")
    ssoctl(environment, "sso1", "credentials get tax-gateway", succeeds=False)
    print_title("She gives a ticket to a program, which redeems it and acts for her")
    run(environment, "sso1", "runuser -u alice -- ssoctl ticket issue tax-gateway | ssoctl ticket redeem tax-gateway --sender user:alice")


def has_new_master(environment: Environment, old: str) -> bool:
    server = environment.server("s1")
    return bool(server["state"] == "attached" and server["master"] != old)


def set_client_up(environment: Environment) -> None:
    print_title("nginx on web1 needs the password, but web1 must not have the master secret. It may read one application")
    ssoctl(environment, "s1", "application users sftp-receive --add certificate:web1")
    print(CLIENTS_INVENTORY.read_text(encoding="utf-8"))
    with Step("Make web1 a client (samples/clients)"), environment.using(inventories=[*environment.inventories, CLIENTS_INVENTORY]):
        environment.run_playbook("site", "--limit", "web1")
    run(environment, "web1", ASK_NGINX)


def change_delivered_password(environment: Environment) -> None:
    with Step("A new password reaches nginx on the client, although m1 is still off"):
        before = environment.ssh("web1", ASK_NGINX)
        run(environment, "s1", CHANGE_PASSWORD)
        wait_for(lambda: environment.ssh("web1", ASK_NGINX) != before, "nginx has the new password")
    run(environment, "web1", ASK_NGINX)
    ssoctl(environment, "web1", "deliver status --wait 30")


def standby(environment: Environment) -> None:
    provision(environment, "-e", "sso_promotion=automatic")
    print_title("Read the port configuration on the plain SSO server")
    ssoctl(environment, "s1", SAMPLE)
    ssoctl(environment, "s1", "status")
    set_client_up(environment)
    with Step("The master m1 loses power"):
        environment.power("off", "m1")
        wait_for(lambda: environment.server("s1")["state"] == "detached", "s1 notices")
    print_title("Decryption still works. So does encryption, because a takeover is due")
    ssoctl(environment, "s1", SAMPLE)
    ssoctl(environment, "s1", "selftest")
    with Step("The standby m2 takes over automatically"):
        wait_for(lambda: has_new_master(environment, "m1"), "s1 is attached to m2")
    print_title("The new master is active, and the old value still opens")
    ssoctl(environment, "s1", "selftest")
    ssoctl(environment, "s1", SAMPLE)
    ssoctl(environment, "s1", "status")
    change_delivered_password(environment)


def cluster(environment: Environment) -> None:
    provision(environment)
    print_title("The status")
    ssoctl(environment, "s1", "status")
    master = environment.server("s1")["master"]
    other = next(host for host in ("c1", "c2", "c3") if host != master)
    print(environment.ssh(other, "crm_mon --one-shot"))
    with Step(f"{master}, which runs the master and the primary of the database, loses power. Another host takes over automatically"):
        environment.power("off", master)
        wait_for(lambda: has_new_master(environment, master), "s1 is attached to another member")
    print_title("The new master is active, and the old value still opens")
    ssoctl(environment, "s1", "selftest")
    ssoctl(environment, "s1", SAMPLE)
    ssoctl(environment, "s1", "status")
    print(environment.ssh(other, "crm_mon --one-shot"))


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s", datefmt="%H:%M:%S")
    kind = sys.argv[1]
    name, spec = f"demo-{kind}", SPECS[kind]
    started = time.monotonic()
    with Step(f"Boot the test hosts {', '.join(host['name'] for host in spec)}"):
        boot(name, spec, redfish=kind == "cluster")
    example = "standby" if kind == "promotion" else kind
    inventories = PROJECT / "inventories" / example / "groups.yml", PROJECT / "tests" / "hosts" / "inventory" / "hosts.yml"
    environment = Environment(name, *inventories, log_tasks=True)
    environment.install_tools()
    {"promotion": promotion, "embedded": embedded, "standby": standby, "cluster": cluster}[kind](environment)
    print_title("Duration of each step")
    for text, seconds in DURATIONS:
        print(f"    {seconds:6.1f} s  {text}")
    print(f"    {time.monotonic() - started:6.1f} s  total")
    last = spec[-1]["name"]
    print_title("What you can do next")
    print(f"    scripts/testhosts shell {name} {last}            open a shell, and try `ssoctl status` or `journalctl -u ssod`")
    print("    scripts/testhosts list                       list the hosts; `off`, `on`, `cut` and `join` change their power and network")
    print("    scripts/demo remove                          remove the hosts")


if __name__ == "__main__":
    try:
        main()
    except (HostError, WaitTimeout) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit("interrupted: run the demo again, or remove its hosts with `scripts/demo remove`")
