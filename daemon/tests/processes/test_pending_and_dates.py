"""Pending values and dates through `ssoctl`, the Python client and an export, on a real ssod."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

import pytest
from api_requests import CANARY
from pki import certificate_until
from servers import Fleet, Server
from ssoctl_app import App, create_app

from ssod.client import AsyncClient, Client


@pytest.fixture(scope="module")
def m1(shared_fleet: Callable[..., Fleet]) -> Server:
    return shared_fleet("m1")["m1"]


@pytest.fixture
def app(m1: Server) -> App:
    return create_app(m1)


def test_person_stages_and_activates_a_password(app: App, tmp_path: Path) -> None:
    assert "nothing to stage" in app.ssoctl("config stage APP prod", code=2)[1]
    assert "ssoctl config stage APP prod --ask password" in app.ssoctl("config stage APP prod --set password=x", code=2)[1]
    (tmp_path / "new").write_text(f"{CANARY}2")
    out, _ = app.ssoctl(f"config stage APP prod --file password={tmp_path}/new --expires 2100-01-01")
    assert out.splitlines()[:2] == ["APP/prod: pending: password", "  this environment has no second host"]
    assert app.ssoctl("config stage APP prod")[0] == out
    assert app.values() == {"host": "db1", "password": CANARY}
    assert app.ssoctl("config activate APP prod")[0] == "APP/prod, version 2: activated: password\n"
    assert app.values() == {"host": "db1", "password": f"{CANARY}2"}
    assert "password expires at 2100-01-01T00:00:00Z" in app.ssoctl("config get APP prod")[0]
    assert "its target has a newer password" in app.ssoctl("config rollback APP prod", 1)[1]
    assert "WARNING: this does not change the target back" in app.ssoctl("config rollback APP prod --to 1")[0]
    assert "destroy APP prod.next --version 1" in app.ssoctl("config destroy APP prod --version 2 --yes", 1)[1]
    assert "has no pending value" in app.ssoctl("config activate APP prod", code=4)[1]


def test_claimed_value_is_discarded_only_by_force(app: App) -> None:
    app.call("POST", "/config/prod/stage", {"generate": {"password": {}}, "run": "a-run"})
    assert "sso_resume=true" in app.ssoctl("config discard APP prod --yes", code=1)[1]
    assert "is discarded" in app.ssoctl("config discard APP prod --yes --force")[0]


def test_value_without_a_second_host_ends_with_a_warning(fleet: Callable[..., Fleet]) -> None:
    servers = fleet("m1", "m2")
    servers["m2"].stop()
    _, error = create_app(servers["m1"]).ssoctl("config stage APP prod --generate password --wait 0", code=5)
    assert ("do not give it to its target yet" in error, "m2 (" in error) == (True, True)


def test_expired_value_is_listed_and_still_served(app: App) -> None:
    assert "write --expires FIELD=DATE" in app.ssoctl("config put APP prod --expires 90d", code=2)[1]
    assert "the date of password is not valid" in app.ssoctl("config put APP prod --ask password --expires 30.06.2027", code=2)[1]
    assert (
        "new date: password\n  password expires at 2001-01-01T00:00:00Z"
        in app.ssoctl("config put APP prod --expires password=2001-01-01")[0]
    )
    assert "nothing to change" in app.ssoctl("config put APP prod --expires password=2001-01-01")[0]
    app.ssoctl("config put APP prod --set host=db2 --expires 90d")
    assert app.ssoctl("expiring APP")[0].splitlines()[-1].split()[:4] == ["2001-01-01T00:00:00Z", "EXPIRED", "APP/prod", "password"]
    listed = json.loads(app.ssoctl("expiring APP --within 91d --json")[0])["expiring"]
    assert [(each["field"], each["lifetime"]) for each in listed] == [("password", None), ("host", "90d")]
    assert app.values() == {"host": "db2", "password": CANARY}
    app.ssoctl("config put APP prod --expires password=never")
    assert app.ssoctl("expiring APP")[0] == "no value that you may list expires within 30d\n"


def test_python_clients_write_and_read_dates(app: App) -> None:
    with Client(app.server.socket) as sso:
        written = sso.put_config(app.name, "prod", expires={"host": date(2100, 1, 1), "password": timedelta(hours=1)})
        assert (written.version, written.new_dates) == (2, ("host", "password"))
        assert sso.get_config(app.name, "prod").expires["host"] == "2100-01-01T00:00:00Z"
        assert sso.get_config(app.name, "prod", version=1).expires == {}
        (due,) = sso.expiring(timedelta(days=1), app.name)
    assert (due.field, due.lifetime, due.expired) == ("password", "1h", False)

    async def ask() -> object:
        async with AsyncClient(app.server.socket) as sso:
            return await sso.expiring("1d", app.name)

    assert asyncio.run(ask()) == [due]


def test_export_has_only_dates_that_people_gave_and_an_import_restores_them(app: App, tmp_path: Path) -> None:
    def expiring() -> object:
        return app.server.ok("GET", f"/v1/expiring?application={app.name}&within=36500d")

    app.write(certificate_until(datetime(2040, 1, 1, tzinfo=UTC)), "as2")
    app.ssoctl("config put APP prod --expires password=2100-01-01/90d")
    before, (exported, _) = expiring(), app.ssoctl("export")
    own = [json.loads(line[4:]) for line in exported.splitlines() if line.startswith('  - {"application": "APP"')]
    assert [each.get("expires") for each in own] == [None, {"password": "2100-01-01T00:00:00Z/90d"}]
    (tmp_path / "store.yml").write_text(exported.replace('"APP"', f'"{app.name}"'))
    app.call("DELETE", "/config/as2")
    app.ssoctl("config put APP prod --expires password=never")
    assert "already exists and is different" in app.ssoctl(f"import {tmp_path}/store.yml --only APP", code=1)[1]
    app.ssoctl(f"import {tmp_path}/store.yml --only APP --replace")
    assert expiring() == before
    app.ssoctl(f"import {tmp_path}/store.yml --only APP")
