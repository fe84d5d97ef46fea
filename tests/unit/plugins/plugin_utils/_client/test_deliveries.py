# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variable sso_deliveries is read as people write it, or refused with its cause."""

from __future__ import annotations

import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.checks import Client, client_errors, list_template_directories
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import read_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.plan import Deliveries, plan_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.servers import list_servers

FILE = {"template": "app.j2", "dest": "/etc/billing/app.conf"}
CREDENTIAL = {"credential": "password", "value": "billing/db/password", "unit": "billing"}


@pytest.fixture
def templates(tmp_path: pathlib.Path) -> pathlib.Path:
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates/app.j2").write_text("text", encoding="utf-8")
    (tmp_path / "templates/utf16.j2").write_text("text", encoding="utf-16")
    return tmp_path / "templates"


def plan(templates: pathlib.Path, *given: dict[str, t.Any], build: str = "1") -> dict[str, t.Any]:
    deliveries, errors = read_deliveries(list(given), [str(templates)])
    assert errors == []
    return plan_deliveries(Deliveries(deliveries, {str(templates / "app.j2"): "\ufeffa\nb"}, "/creds", "own.conf", "/state", "/unit", "[Unit]", [build]))


def test_restart_is_spread_by_default_and_a_reload_is_not(templates: pathlib.Path) -> None:
    given = [FILE | {"reload": "nginx"}, CREDENTIAL | {"restart": "php8.2-fpm"}, FILE | {"dest": "/etc/b", "reload": "a.socket", "spread": "2m"}]
    given[1] |= {"settle": 40, "revert": False}
    assert [each["action"] for each in json.loads(plan(templates, *given)["document"])["deliveries"]] == [
        {"verb": "reload", "unit": "nginx.service", "spread": 0, "settle": 15, "revert": True},
        {"verb": "restart", "unit": "php8.2-fpm.service", "spread": 30, "settle": 40, "revert": False},
        {"verb": "reload", "unit": "a.socket", "spread": 120, "settle": 15, "revert": True},
    ]


def test_credentials_of_one_unit_share_a_dropin_and_are_loaded_from_their_directory(templates: pathlib.Path) -> None:
    planned = plan(templates, CREDENTIAL, CREDENTIAL | {"credential": "token"})
    assert planned["unit_files"]["/etc/systemd/system/billing.service.d/own.conf"].splitlines()[2:] == [
        "LoadCredentialEncrypted=password:/creds/billing.service/password",
        "LoadCredentialEncrypted=token:/creds/billing.service/token",
    ]
    assert planned["directories"] == ["/creds/billing.service", "/etc/systemd/system/billing.service.d"]


def test_instance_keeps_the_dropin_of_its_template_and_each_type_gets_its_section(templates: pathlib.Path) -> None:
    files = plan(templates, *(CREDENTIAL | {"unit": unit} for unit in ("worker@", "worker@one", "a.socket", "a.timer")))["unit_files"]
    assert {path.removeprefix("/etc/systemd/system/"): text.splitlines()[1] for path, text in files.items() if path != "/unit"} == {
        "worker@.service.d/own.conf": "[Service]",
        "worker@one.service.d/own_instance.conf": "[Service]",
        "a.socket.d/own.conf": "[Socket]",
    }


@pytest.mark.parametrize("unit", [r"mnt-team\x2dshare.mount", r"vpn@head\x2doffice.service", r"\x2ehidden.service"])
def test_escaped_unit_name_keeps_its_backslash_except_in_the_path_of_a_credential(templates: pathlib.Path, unit: str) -> None:
    planned = plan(templates, CREDENTIAL | {"unit": unit, "restart": unit})
    (entry,) = json.loads(planned["document"])["deliveries"]
    assert (entry["name"], entry["action"]["unit"]) == (f"{unit}:password", unit)
    (dropin,) = (text for path, text in planned["unit_files"].items() if path.startswith(f"/etc/systemd/system/{unit}.d/"))
    assert dropin.endswith(f"LoadCredentialEncrypted=password:{entry['dest']}\n")
    assert "\\" not in entry["dest"]


def test_template_loses_only_its_byte_order_mark(templates: pathlib.Path) -> None:
    assert json.loads(plan(templates, FILE)["document"])["deliveries"][0]["template"] == ["a\n", "b"]


def test_revision_changes_with_a_delivery_and_with_the_build(templates: pathlib.Path) -> None:
    plans = [plan(templates, FILE), plan(templates, FILE), plan(templates, FILE | {"mode": "0640"}), plan(templates, FILE, build="2")]
    assert len({each["revision"] for each in plans}) == 3


@pytest.mark.parametrize(
    ("given", "message"),
    [
        (["app.j2"], "write either template and dest"),
        ([FILE | CREDENTIAL], "write either template and dest"),
        ([FILE | {"relaod": "a"}], "did you mean reload?"),
        ([{"template": "app.j2"}], "dest is missing"),
        ([FILE | {"mode": 0o600}], 'as in mode: "0640"'),
        ([FILE | {"mode": "u=rw"}], "in octal"),
        ([FILE | {"dest": "app.conf"}], "the full path"),
        ([FILE | {"dest": "/etc/billing/"}], "the full path"),
        ([FILE | {"dest": "/etc/../tmp/app.conf"}], "cannot write to /tmp"),
        ([FILE, FILE | {"dest": "/etc//billing/app.conf"}], "entry 2: an earlier delivery also writes"),
        ([FILE | {"template": "missing.j2"}], "templates/missing.j2"),
        ([FILE | {"template": "utf16.j2"}], "not text in UTF-8"),
        ([FILE | {"validate": "nginx -t"}], "must contain %s"),
        ([FILE | {"reload": ["a", "b"]}], "write one value"),
        ([FILE | {"reload": "a\nExecStart=b"}], "the name of one unit"),
        ([FILE | {"reload": "a", "restart": "a"}], "not both"),
        ([FILE | {"spread": "1m"}], "needs reload or restart"),
        ([FILE | {"restart": "a", "spread": "25h"}], "at most 24h"),
        ([FILE | {"settle": "1m"}], "settle needs reload or restart"),
        ([FILE | {"restart": "a", "revert": "never"}], "write true or false"),
        ([FILE | {"check": "nginx -t -c %s"}], "write validate instead"),
        *(([FILE | {"check": f"nginx -t{operator} login"}], "check runs without a shell") for operator in (" &&", " ||", " |", ";")),
        ([FILE | {"validate": "test -s '%s' && visudo -cf %s"}], "validate runs without a shell"),
        ([CREDENTIAL | {"reload": "billing"}], "write restart instead"),
        ([CREDENTIAL | {"credential": "../a"}], "use letters"),
        ([CREDENTIAL | {"value": "hunter2"}], "value must name a field"),
    ],
)
def test_wrong_delivery_is_refused(templates: pathlib.Path, given: list[object], message: str) -> None:
    (error,) = read_deliveries(given, [str(templates)])[1]
    assert message in error and "hunter2" not in error


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({}, ""),
        ({"runs_ssod": True}, "remove_server.yml"),
        ({"has_servers": False}, "a second -i"),
        ({"missing_group": "web"}, "sso_client_group is web"),
    ],
)
def test_host_that_cannot_be_a_client_is_refused(changes: dict[str, t.Any], message: str) -> None:
    platform = {"name": "Debian", "distribution": "debian 13", "is_assumed": False, "systemd": 257, "user": "root"}
    client = {"name": "web1", "has_servers": True, "platform": platform, "is_set_up": False, "runs_ssod": False}
    assert [message in each for each in client_errors(Client(**client | changes))] == [True] * bool(message)


def test_template_is_found_beside_the_inventory(templates: pathlib.Path) -> None:
    (delivery,), _errors = read_deliveries([FILE], list_template_directories(str(templates.parent / "inventory"), []))
    assert delivery["template"] == str(templates / "app.j2")


def test_servers_share_the_clients_and_a_server_asks_itself_first() -> None:
    hostvars = {"m1": {"ansible_host": "2001:db8::1"}, "m2": {"sso_address": "inside:1"}, "s1": {"sso_port": "8443"}}
    firsts = [list_servers(name=f"web{number}", servers=list(hostvars), hostvars=hostvars)[0]["address"] for number in range(300)]
    assert all(firsts.count(address) > 70 for address in ("[2001:db8::1]:7443", "inside:1", "s1:8443"))
    assert [list_servers(name=name, servers=list(hostvars), hostvars=hostvars)[0]["name"] for name in hostvars] == list(hostvars)
