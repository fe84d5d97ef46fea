"""The tables of the history are not signed. An edit of them gives nobody a value."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest
from edited_database import ENGINES, PASSWORD, Scene, running_scene
from pki import Authority
from row_edits import MALLORY, App, only

pytestmark = pytest.mark.medium


@pytest.fixture(scope="module", params=ENGINES)
def scene(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, authority: Authority) -> Iterator[Scene]:
    with running_scene(request, tmp_path_factory.mktemp("history"), authority, request.param) as running:
        yield running


def ask(app: App, method: str, below: str, body: Any = None) -> tuple[int, Any]:
    return app.scene.call(app.scene.m1, "mallory", method, f"{app.path}/{below}", body)


def own_store(scene: Scene) -> App:
    """The administrator is mallory. The definition has the old version 1. Two configurations have the old versions 1 and 2."""
    app = App(scene)
    app.put(administrators=[MALLORY])
    for name in (app.name, "out"):
        for password in (PASSWORD, "second", "third"):
            app.put_config(name, password=password)
    return app


@pytest.mark.parametrize("differs", ["application", "kind", "name", "version"])
def test_old_version_opens_only_in_its_own_place(scene: Scene, differs: str) -> None:
    app, another = own_store(scene), own_store(scene)
    # A configuration with the name of its application differs from the definition only in its kind.
    name = app.name if differs == "kind" else "out"
    place, path = {"application": app.name, "kind": "config", "name": name, "version": 1}, f"config/{name}"
    other = {"application": another.name, "kind": "application", "name": app.name, "version": 2}
    assert ask(app, "GET", f"{path}/versions/1?reveal=true")[1]["properties"] == {"password": PASSWORD}
    envelope = only(scene.rows("old_version", **place | {differs: other[differs]}))["envelope"]
    with scene.editing() as sql:
        sql.update("old_version", place, envelope=envelope)
    for status, answer in (ask(app, "GET", f"{path}/versions/1?reveal=true"), ask(app, "POST", f"{path}/rollback", {"to": 1})):
        assert status in {404, 409}
        assert "unreadable" in answer["detail"]


def test_false_times_do_not_give_the_values_of_an_earlier_application(scene: Scene) -> None:
    """The envelope says which application it belongs to, whatever the record of changes says."""
    app = App(scene)
    app.delete()
    app.put(administrators=[MALLORY])
    with scene.editing() as sql:
        assert sql.run("UPDATE history SET at = at + :age WHERE application = :name AND kind = 'config'", age=10**9, name=app.name)
    assert ask(app, "GET", "config/in/history")[1]["versions"][0]["state"] == "deleted"
    assert ask(app, "GET", "config/in/versions/1?reveal=true")[0] == 403
    assert ask(app, "POST", "config/in/undelete", {})[0] == 409
    assert ask(app, "POST", "config/in/rollback", {"to": 1})[0] == 409
    assert PASSWORD not in json.dumps(ask(app, "GET", "config/in?reveal=true"))
