"""What sizes.py measures. `Site.fill_in` explains the placeholders."""

from __future__ import annotations

import sys
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from servers import IDENTITY
from sized_site import INDIVIDUAL, Cost, Site
from snapshot_fixtures import places_of

RECIPIENT = str(IDENTITY.to_public())


class Item(NamedTuple):
    """`grows`: its work may grow with the store. `speedup`: how many times as fast as release 0.5.0 it must be."""

    name: str
    work: Callable[[Site], Cost]
    prepare: Callable[[Site], object] = lambda _site: None
    grows: bool = False
    speedup: float | None = None


def command(name: str, arguments: str = "", *before: str, grows: bool = False, speedup: float | None = None) -> Item:
    """The commands in `before` are not measured."""

    def prepare(site: Site) -> None:
        for each in before:
            site.ssoctl(each)

    return Item(f"ssoctl {name}", lambda site: site.ssoctl(f"{name} {arguments}"), prepare, grows, speedup)


def module(module: str, note: str = "", /, *, grows: bool = False, speedup: float | None = None, **options: object) -> Item:
    task = {f"holdfast.sso.{module}": {"socket": "{socket}", **options}}
    return Item(f"module {module}{note}", lambda site: site.play(task), grows=grows, speedup=speedup)


def lookup(name: str, term: str) -> Item:
    task = {"ansible.builtin.assert": {"that": f"lookup('holdfast.sso.{name}', '{term}', field='password') | length > 0"}}
    return Item(f"lookup {name}", lambda site: site.play(task))


def _create_application(site: Site) -> None:
    site.server.ok("PUT", site.fill_in("/v1/applications/new{n}"), INDIVIDUAL)


def _load_application(site: Site) -> None:
    _create_application(site)
    site.ssoctl("mapping load new{n} mappings.csv")


def _delete_application(site: Site) -> None:
    _load_application(site)
    site.ssoctl("application delete new{n} --with-data --yes")


def _show_deliveries(site: Site) -> Cost:
    with site.delivery_service():
        return site.measure(lambda _site: None, lambda _site: site.ssoctl("deliver status --file plan.json"))


def _unpack_snapshot(site: Site) -> Cost:
    newest = site.server.root / "snapshots" / places_of(site.server)["server m1"]["snapshot"]
    return site.ssoctl(f"snapshot unpack {newest} --output unpacked{{n}} {_KEY}")


# The real task needs a client with systemd. `playbooks.py --clients` measures that.
_DELIVERY_TASK = {
    "holdfast.sso.delivery": {"template": "app.conf.j2", "dest": "/etc/app.conf"},
    "check_mode": True,
    "vars": {"sso_mock_values": {"billing/c1": {"password": "mock"}}},
}
_IMPORT_TASK = {
    "holdfast.sso.original_import": {"files": ["{root}/original.xml"], "ssoctl": str(Path(sys.executable).with_name("ssoctl"))},
    "environment": {"SSOD_SOCKET": "{socket}"},
    "check_mode": True,
}
_CHANGE = "config put billing c2 --set host=h{n}"
_KEY = "--identity-file identity"

# Those that add much to the store, or to the server's memory, come last.
ITEMS = [
    Item("start of ssod", Site.start_server, lambda site: site.server.stop(), grows=True),
    command("status"),
    command("config get", "billing c1 --reveal"),
    command("config put", "billing c2 --set host=h{n}"),
    command("config history", "billing c2"),
    command("config rollback", "billing c2", _CHANGE),
    command("config stage", "billing c1{n} --generate password"),
    command("config delete", "billing new{n} --yes", "config put billing new{n} --set host=h"),
    command("config list", "billing", grows=True),
    command("config list --json", "billing", grows=True),
    command("mapping show", "people user:u0000001"),
    command("mapping put", "people user:u0000002 --external-id other{n}"),
    command("mapping list", "people", grows=True),
    command("application show", "billing"),
    command("application users", "billing --add user:u{n}"),
    command("application list", grows=True),
    command("application rollback", "billing --to 0s --dry-run", grows=True),
    command("changes", grows=True),
    command("expiring", grows=True),
    command("credentials get", "people"),
    command("exec", "billing c1 -- true"),
    command("encrypt", "billing context --file value"),
    command("decrypt", "billing context --file output", "encrypt billing context --file value"),
    command("ticket issue", "people"),
    command("unit-credential set", "billing unit{n}.service password c1 password"),
    command("secret show", grows=True),
    command("secret backup", f"--output backup{{n}}.age --recipient {RECIPIENT}"),
    command("secret prove", f"backup.age --database {{url}} {_KEY}", grows=True),
    command("backup verify", f"backup.age {_KEY}"),
    command("master status"),
    command("servers list"),
    command("check-health", "--certificate-days 0"),
    command("selftest"),
    command("check", "m1/ssod.toml"),
    command("sealing pin", "--output pin --pin-file value --check"),
    command("role add", "sso_auditor user:u{n}"),
    command("rights check", grows=True),
    command("audit verify", "m1/audit.log", grows=True),
    command("audit show", "m1/audit.log --subject billing/c1", grows=True),
    command("sso show"),
    command("database dump", "--output dump{n} --database {url}", grows=True),
    command("export", "--output export.yml", grows=True, speedup=2),
    command("import --dry-run", "export.yml", "export --output export.yml", grows=True, speedup=2),
    command("original import", "original.xml --dry-run", grows=True),
    command("openapi"),
    module("application", name="app1", description="{n}"),
    module("application_info", name="billing"),
    module("application_info", ", all", grows=True),
    module("application_config", application="billing", name="c3", properties={"host": "h{n}"}, merge=True),
    module("application_config_info", application="billing", name="c1"),
    module("application_config_info", ", all", application="billing", grows=True, speedup=5),
    module("credential_mapping", application="people", principal="user:u0000003", external_id="third{n}"),
    module("credential_mapping_info", application="people", principal="user:u0000001"),
    module("credential_mapping_info", ", all", application="people", grows=True),
    Item("module delivery", lambda site: site.play(_DELIVERY_TASK)),
    module("expiring_info", grows=True),
    module("history", application="billing", config="c2", state="rolled_back", to_version=1),
    module("history_info", application="billing", config="c2"),
    module("history_info", ", all", grows=True),
    module("master_secret"),
    module("master_secret_backup", path="{root}/module{n}.age", recipients=[RECIPIENT]),
    module("master_secret_distribution"),
    module("master_secret_info", grows=True),
    module("master_secret_restore", path="{root}/backup.age", identity_file="{root}/identity"),
    module("master_server", state="active"),
    module("master_server_info"),
    Item("module original_import", lambda site: site.play(_IMPORT_TASK), grows=True),
    module("rights_adoption", servers=["m1"], grows=True),
    module("server", name="s1", state="removed"),
    module("server_info"),
    module("sso_role", role="sso_auditor", members=["user:u{n}"]),
    module("sso_role_info"),
    module("unit_credential", application="billing", unit="unit{n}.service", credential="password", config="c1", field="password"),
    module("unit_credential_info", application="billing"),
    lookup("config", "billing/c1"),
    lookup("credential", "people"),
    command("snapshot status")._replace(prepare=Site.enable_snapshots),
    command("snapshot create", grows=True)._replace(prepare=Site.enable_snapshots),
    Item("ssoctl snapshot unpack", _unpack_snapshot, Site.enable_snapshots, grows=True),
    Item("start of the delivery service", Site.start_deliveries, grows=True),
    command("deliver check", "--file plan.json", grows=True),
    Item("ssoctl deliver status", _show_deliveries, grows=True),
    command("mapping load", "new{n} mappings.csv", grows=True, speedup=2)._replace(prepare=_create_application),
    command("application delete", "new{n} --with-data --yes", grows=True)._replace(prepare=_load_application),
    command("application undelete", "new{n} --yes", grows=True)._replace(prepare=_delete_application),
]
