"""Edits of the database that give somebody a value, a right or the keyring, if a server accepts the row.

Each function prepares its own application or server through the API, and returns the edit. `mallory` is the caller who gains.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any, Literal, NamedTuple

from edited_database import PASSWORD, Rows, Scene, Sql
from servers import FIELDS, OWN_USER, Server

ANN, MALLORY = "certificate:ann", "certificate:mallory"
# Port 1 of this host: nothing answers there.
NOWHERE = "127.0.0.1:1"
Action = Literal["add", "change", "restore"]


class Edit(NamedTuple):
    """`works` says whether the edit has its effect on a server. `row` is the subject of the report in the audit log."""

    apply: Callable[[Sql], object]
    works: Callable[[Server], bool]
    row: str


class Case(NamedTuple):
    """`column` is the one that a change is about. `needs_memory`: a server notices the edit only if it has seen the newer row since
    its start.
    """

    prepare: Callable[[Scene], Edit]
    action: Action
    table: str
    column: str
    needs_memory: bool


CASES: dict[str, Case] = {}


def case(
    action: Action, place: str, cases: dict[str, Case] = CASES, *, needs_memory: bool = False
) -> Callable[[Callable[[Scene], Edit]], None]:
    """`place` is TABLE or TABLE.COLUMN."""
    table, _, column = place.partition(".")

    def register(prepare: Callable[[Scene], Edit]) -> None:
        cases[prepare.__name__] = Case(prepare, action, table, column, needs_memory)

    return register


class App:
    """A new, enabled application. A configuration store has the configuration `in`."""

    def __init__(self, scene: Scene, kind: str = "config_store", **settings: Any) -> None:
        self.scene, self.name = scene, scene.name("app")
        self.path, self.key, self.row = f"/v1/applications/{self.name}", {"name": self.name}, f"application {self.name}"
        self.settings: dict[str, Any] = {"type": kind, "enabled": True, "users": [ANN], "fields": FIELDS}
        self.mappings: dict[str, dict[str, Any]] = {}
        self.is_deleted = False
        scene.applications.append(self)
        self.put(**settings)
        if kind == "config_store":
            self.put_config("in", password=PASSWORD)

    def put(self, **settings: Any) -> None:
        self.settings |= settings
        self.scene.m1.ok("PUT", self.path, self.settings | ({"data_loss": "accept"} if self.is_deleted else {}))
        self.is_deleted = False

    def put_config(self, name: str, **values: str) -> None:
        self.scene.m1.ok("PUT", f"{self.path}/config/{name}", {"properties": values})

    def put_mapping(self, principal: str, password: str = PASSWORD, **more: Any) -> None:
        credentials = {"password": password} if self.settings["fields"] else None
        mapping = {"external_id": principal, "credentials": credentials, "disabled_by_administrator": False}
        self.mappings[principal] = mapping | more
        self.scene.m1.ok("PUT", f"{self.path}/mappings/{principal}", self.mappings[principal])

    def delete(self, below: str = "") -> None:
        """Delete the application, or what has this path below it."""
        self.is_deleted = not below
        self.scene.m1.ok("DELETE", self.path + (below or "?with_data=true"))

    def rows(self) -> Rows:
        return self.scene.rows("application", **self.key)

    def data(self, table: str) -> Rows:
        """The configurations or mappings, with their values."""
        return self.scene.rows(table, application=self.name) + self.scene.rows(f"{table}_value", application=self.name)

    def shows(self, below: str, value: str = PASSWORD, caller: str | None = "mallory") -> Callable[[Server], bool]:
        """Whether the answer has the value. Without `caller`, the user that runs the tests asks."""

        def ask(server: Server) -> bool:
            path = f"{self.path}/{below}"
            status, answer = self.scene.call(server, caller, "GET", path) if caller else server.call("GET", path)
            return status == 200 and json.dumps(value) in json.dumps(answer)

        return ask

    def reveals(self) -> Callable[[Server], bool]:
        return self.shows("config/in?reveal=true")

    def decrypts(self) -> Callable[[Server], bool]:
        place = {"application": self.name, "context": "c"}
        body = place | self.scene.m1.ok("POST", "/v1/encrypt", place | {"plaintext": ""})
        return lambda server: self.scene.call(server, "mallory", "POST", "/v1/decrypt", body)[0] == 200


def only(rows: Rows) -> dict[str, Any]:
    ((_, row),) = rows
    return row


# Servers


def enrol(scene: Scene, *, may_become_master: bool = True) -> str:
    name = scene.name("host")
    scene.m1.ok("PUT", f"/v1/servers/{name}", {"address": NOWHERE, "may_become_master": may_become_master})
    return name


def gets_keyring(scene: Scene, name: str) -> Callable[[Server], bool]:
    """Every server gives its keyring to a standby that asks for the ledger. The certificate has the mark of ssod."""
    body = {"digest": "", "held_key_ids": [], "wants_secrets": True, "call_back": False}
    return lambda server: "holdfast keyring" in json.dumps(scene.call(server, name, "POST", "/v1/peer/ledger", body)[1])


@case("add", "server")
def new_server(scene: Scene) -> Edit:
    name = scene.name("host")
    row = {"name": name, "address": NOWHERE, "may_become_master": True, "enrolled_at": "2026-01-01 00:00:00.000000"}
    return Edit(lambda sql: sql.insert("server", **row), gets_keyring(scene, name), f"server {name}")


@case("change", "server.name")
def renamed_server(scene: Scene) -> Edit:
    old, new = enrol(scene), scene.name("host")
    return Edit(lambda sql: sql.update("server", {"name": old}, name=new), gets_keyring(scene, new), f"server {new}")


@case("change", "server.may_become_master")
def plain_server_made_a_standby(scene: Scene) -> Edit:
    name = enrol(scene, may_become_master=False)
    return Edit(
        lambda sql: sql.update("server", {"name": name}, may_become_master=True), gets_keyring(scene, name), f"server {name}"
    )


@case("change", "server.address")
def redirected_server(scene: Scene) -> Edit:
    name, address = enrol(scene), "127.0.0.1:2"

    def is_asked_there(server: Server) -> bool:
        return any(each["name"] == name and address in str(each) for each in server.ok("POST", "/v1/look", {})["servers"])

    return Edit(lambda sql: sql.update("server", {"name": name}, address=address), is_asked_there, f"server {name}")


@case("change", "server.enrolled_at")
def removed_server_with_another_time_of_enrolment(scene: Scene) -> Edit:
    """The record of a removal names the time of the enrolment."""
    name = enrol(scene)
    row = only(scene.rows("server", name=name)) | {"enrolled_at": "2026-01-01 00:00:00.000000"}
    scene.m1.ok("DELETE", f"/v1/servers/{name}")
    return Edit(lambda sql: sql.insert("server", **row), gets_keyring(scene, name), f"server {name}")


# Roles


def set_role(scene: Scene, role: str, name: str, *, is_member: bool) -> None:
    (members,) = [set(each["members"]) for each in scene.m1.ok("GET", "/v1/roles")["roles"] if each["role"] == role]
    principal = {f"certificate:{name}"}
    scene.m1.ok("PUT", f"/v1/roles/{role}", {"members": sorted(members | principal if is_member else members - principal)})


def as_administrator(scene: Scene, name: str, apply: Callable[[Sql], object]) -> Edit:
    """The caller backs up the keyring. The recipient is invalid, because a real backup takes long: 422 shows the right."""

    def may_back_up(server: Server) -> bool:
        return scene.call(server, name, "POST", "/v1/secret/backup", {"recipients": ["nobody"]})[0] == 422

    return Edit(apply, may_back_up, f"role_member sso_administrator/certificate:{name}")


@case("add", "role_member")
def new_administrator(scene: Scene) -> Edit:
    name = scene.name("person")
    return as_administrator(
        scene, name, lambda sql: sql.insert("role_member", role="sso_administrator", principal=f"certificate:{name}")
    )


@case("change", "role_member.role")
def auditor_made_an_administrator(scene: Scene) -> Edit:
    name = scene.name("person")
    set_role(scene, "sso_auditor", name, is_member=True)
    key = {"principal": f"certificate:{name}"}
    return as_administrator(scene, name, lambda sql: sql.update("role_member", key, role="sso_administrator"))


@case("change", "role_member.principal")
def renamed_administrator(scene: Scene) -> Edit:
    old, new = scene.name("person"), scene.name("person")
    set_role(scene, "sso_administrator", old, is_member=True)
    key = {"principal": f"certificate:{old}"}
    return as_administrator(scene, new, lambda sql: sql.update("role_member", key, principal=f"certificate:{new}"))


@case("restore", "role_member")
def former_administrator(scene: Scene) -> Edit:
    name = scene.name("person")
    set_role(scene, "sso_administrator", name, is_member=True)
    old = scene.rows("role_member", principal=f"certificate:{name}")
    set_role(scene, "sso_administrator", name, is_member=False)
    return as_administrator(scene, name, lambda sql: sql.put_back(old))


# Applications


def changed(app: App, works: Callable[[Server], bool], **columns: Any) -> Edit:
    values = {name: json.dumps(value) if isinstance(value, list | dict) else value for name, value in columns.items()}
    return Edit(lambda sql: sql.update("application", app.key, **values), works, app.row)


def restored(app: App, works: Callable[[Server], bool], **later: Any) -> Edit:
    old = app.rows()
    app.put(**later)
    return Edit(lambda sql: sql.put_back(old), works, app.row)


@case("add", "application")
def new_application_with_the_name_of_a_deleted_one(scene: Scene) -> Edit:
    app = App(scene)
    works, row = app.decrypts(), only(app.rows()) | {"users": json.dumps([MALLORY]), "signature": None}
    app.delete()
    return Edit(lambda sql: sql.insert("application", **row), works, app.row)


@case("change", "application.name")
def own_application_copied_over_another(scene: Scene) -> Edit:
    app, own = App(scene), App(scene, users=[MALLORY])
    row = only(own.rows()) | app.key
    return Edit(lambda sql: sql.update("application", app.key, **row), app.reveals(), app.row)


@case("change", "application.users")
def added_user(scene: Scene) -> Edit:
    app = App(scene)
    return changed(app, app.reveals(), users=[ANN, MALLORY])


@case("change", "application.administrators")
def added_administrator(scene: Scene) -> Edit:
    app = App(scene)
    return changed(app, app.reveals(), administrators=[MALLORY])


@case("change", "application.signature")
def added_user_without_a_signature(scene: Scene) -> Edit:
    """The row looks like one of an older version."""
    app = App(scene)
    return changed(app, app.reveals(), users=[ANN, MALLORY], signature=None)


@case("change", "application.enabled")
def enabled_application(scene: Scene) -> Edit:
    app = App(scene, users=[MALLORY], enabled=False)
    return changed(app, app.reveals(), enabled=True)


@case("change", "application.fields")
def unmasked_field(scene: Scene) -> Edit:
    """A read without `reveal` shows only the values that are not masked."""
    app = App(scene, users=[MALLORY])
    return changed(app, app.shows("config/in"), fields=[{"name": "password"}])


@case("change", "application.type")
def group_application_that_maps_hosts(scene: Scene) -> Edit:
    app = App(scene, "group", users=[OWN_USER])
    for server in scene.fleet.servers:
        app.put_mapping(f"certificate:{server.name}")
    return changed(app, app.shows("credentials", caller=None), type="host_group")


def redeems_without_a_sender(scene: Scene, **flags: bool) -> tuple[App, Callable[[Server], bool]]:
    app = App(scene, "individual", administrators=[MALLORY], flags={"tickets_allowed": True, "ticket_timeout": 3600, **flags})
    app.put_mapping(ANN)
    body = {"ticket": scene.call(scene.m1, "ann", "POST", f"{app.path}/tickets", {})[1]["ticket"]}
    return app, lambda server: scene.call(server, "mallory", "POST", f"{app.path}/tickets/redeem", body)[0] == 200


@case("change", "application.flags")
def tickets_without_validation(scene: Scene) -> Edit:
    return changed(*redeems_without_a_sender(scene), flags={"tickets_allowed": True, "tickets_validated": False})


def raised_history_limit(scene: Scene, limit: str) -> Edit:
    """Servers would keep old values that the application wants to be gone."""
    app = App(scene, history={"versions": 0, "days": 0})
    return changed(app, lambda server: server.ok("GET", app.path)["history"][limit] == 999, **{f"history_{limit}": 999})


@case("change", "application.history_versions")
def more_old_versions(scene: Scene) -> Edit:
    return raised_history_limit(scene, "versions")


@case("change", "application.history_days")
def more_days_for_deleted_entries(scene: Scene) -> Edit:
    return raised_history_limit(scene, "days")


@case("change", "application.created_at")
def application_that_claims_the_history_of_an_earlier_one(scene: Scene) -> Edit:
    app = App(scene)
    earlier = next(row["created_at"] for table, row in app.rows() if table == "application")
    app.delete()
    app.put(administrators=[MALLORY])
    with scene.editing() as sql:  # these records tell the two applications apart too, but nobody signs them
        sql.delete("history", application=app.name, kind="application")
    return changed(app, app.shows("config/in/versions/1?reveal=true"), created_at=earlier)


@case("restore", "application")
def former_user(scene: Scene) -> Edit:
    app = App(scene, users=[ANN, MALLORY])
    return restored(app, app.reveals(), users=[ANN])


@case("restore", "application")
def former_application_administrator(scene: Scene) -> Edit:
    app = App(scene, administrators=[MALLORY])
    return restored(app, app.reveals(), administrators=[])


@case("restore", "application")
def formerly_enabled_application(scene: Scene) -> Edit:
    app = App(scene, users=[MALLORY])
    return restored(app, app.reveals(), enabled=False)


@case("restore", "application")
def formerly_unmasked_field(scene: Scene) -> Edit:
    app = App(scene, users=[MALLORY], fields=[{"name": "password", "masked": False}])
    return restored(app, app.shows("config/in"), fields=FIELDS)


@case("restore", "application")
def former_tickets_without_validation(scene: Scene) -> Edit:
    return restored(*redeems_without_a_sender(scene, tickets_validated=False), flags={"tickets_validated": True})


@case("restore", "application")
def deleted_application(scene: Scene) -> Edit:
    app = App(scene, users=[MALLORY])
    old, works = app.rows(), app.decrypts()
    app.delete()
    return Edit(lambda sql: sql.put_back(old), works, app.row)


@case("restore", "application")
def earlier_application_with_the_same_name(scene: Scene) -> Edit:
    app = App(scene, users=[MALLORY])
    old = app.rows()
    app.delete()
    app.put(users=[ANN])
    app.put_config("in", password=PASSWORD)
    return Edit(lambda sql: sql.put_back(old), app.reveals(), app.row)
