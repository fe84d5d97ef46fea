"""Like row_edits.py, for what an application contains: grants to units, configurations and mappings."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from edited_database import PASSWORD, Scene, Sql
from row_edits import ANN, MALLORY, App, Edit, case, only
from servers import OWN_GROUP, OWN_USER, Server

OLD = "old-password"

# Grants to units


def grant(app: App, unit: str, credential: str = "id", config: str = "in", field: str = "password") -> dict[str, str]:
    app.scene.m1.ok("PUT", f"{app.path}/unit-credentials/{unit}/{credential}", {"config": config, "field": field})
    return {"unit": unit, "credential": credential}


def as_granted(app: App, unit: str, apply: Callable[[Sql], object]) -> Edit:
    """The unit gets the password as `id`. Only root can load it, which test_edited_rows.py does too."""

    def is_granted(server: Server) -> bool:
        status, answer = server.call("GET", f"{app.path}/unit-credentials/{unit}/id")
        return status == 200 and (answer["config"], answer["field"]) == ("in", "password")

    return Edit(apply, is_granted, f"unit_credential {unit}/id")


def app_and_unit(scene: Scene) -> tuple[App, str]:
    return App(scene), f"{scene.name('job')}.service"


@case("add", "unit_credential")
def new_grant(scene: Scene) -> Edit:
    app, unit = app_and_unit(scene)
    row = {"unit": unit, "credential": "id", "application": app.name, "config": "in", "field": "password"}
    return as_granted(app, unit, lambda sql: sql.insert("unit_credential", **row))


@case("change", "unit_credential.unit")
def grant_for_another_unit(scene: Scene) -> Edit:
    app, unit = app_and_unit(scene)
    key = grant(app, f"other-{unit}")
    return as_granted(app, unit, lambda sql: sql.update("unit_credential", key, unit=unit))


@case("change", "unit_credential.credential")
def grant_with_another_name(scene: Scene) -> Edit:
    app, unit = app_and_unit(scene)
    key = grant(app, unit, "other")
    return as_granted(app, unit, lambda sql: sql.update("unit_credential", key, credential="id"))


@case("change", "unit_credential.application")
def grant_of_another_application(scene: Scene) -> Edit:
    app, unit = app_and_unit(scene)
    own = App(scene)
    own.put_config("in", password="own")
    key = grant(own, unit)
    return as_granted(app, unit, lambda sql: sql.update("unit_credential", key, application=app.name))


@case("change", "unit_credential.config")
def grant_of_another_configuration(scene: Scene) -> Edit:
    app, unit = app_and_unit(scene)
    key = grant(app, unit, config="other")
    return as_granted(app, unit, lambda sql: sql.update("unit_credential", key, config="in"))


@case("change", "unit_credential.field")
def grant_of_another_field(scene: Scene) -> Edit:
    app, unit = app_and_unit(scene)
    key = grant(app, unit, field="host")
    return as_granted(app, unit, lambda sql: sql.update("unit_credential", key, field="password"))


def ended_grant(scene: Scene, end: Callable[[App, str], object]) -> Edit:
    app, unit = app_and_unit(scene)
    old, fields = scene.rows("unit_credential", **grant(app, unit)), app.settings["fields"]
    end(app, unit)
    app.put(type="config_store", fields=fields, data_loss="accept")
    app.put_config("in", password=PASSWORD)
    return as_granted(app, unit, lambda sql: sql.put_back(old))


@case("restore", "unit_credential")
def deleted_grant(scene: Scene) -> Edit:
    return ended_grant(scene, lambda app, unit: app.delete(f"/unit-credentials/{unit}/id"))


@case("restore", "unit_credential")
def replaced_grant(scene: Scene) -> Edit:
    return ended_grant(scene, lambda app, unit: grant(app, unit, field="host"))


@case("restore", "unit_credential")
def grant_of_a_removed_field(scene: Scene) -> Edit:
    return ended_grant(scene, lambda app, _: app.put(fields=[{"name": "host"}], data_loss="accept"))


@case("restore", "unit_credential")
def grant_from_before_a_change_of_the_type(scene: Scene) -> Edit:
    return ended_grant(scene, lambda app, _: app.put(type="group", data_loss="accept"))


@case("restore", "unit_credential")
def grant_of_a_deleted_application(scene: Scene) -> Edit:
    return ended_grant(scene, lambda app, _: app.delete())


# Configurations


def store_with_old_password(scene: Scene) -> App:
    app = App(scene, users=[MALLORY])
    app.put_config("in", host="h", password=OLD)
    return app


def as_old_config(app: App, apply: Callable[[Sql], object]) -> Edit:
    return Edit(apply, app.shows("config/in?reveal=true", OLD), f"config {app.name}/in")


@case("change", "config_value.envelope")
def old_ciphertext_of_a_configuration(scene: Scene) -> Edit:
    app = store_with_old_password(scene)
    old = scene.rows("config_value", application=app.name, field="password")
    app.put_config("in", host="h", password=PASSWORD)
    return as_old_config(app, lambda sql: sql.put_back(old))


@case("add", "config_value")
def value_that_a_configuration_has_lost(scene: Scene) -> Edit:
    app = store_with_old_password(scene)
    old = scene.rows("config_value", application=app.name, field="password")
    app.put_config("in", host="h")
    return as_old_config(app, lambda sql: sql.put_back(old))


@case("add", "config")
def new_configuration_with_old_ciphertexts(scene: Scene) -> Edit:
    app = store_with_old_password(scene)
    (_, row), *values = app.data("config")
    app.delete("/config/in")
    return as_old_config(app, lambda sql: sql.put_back([("config", row | {"signature": None}), *values]))


@case("change", "config.name")
def signature_of_another_configuration(scene: Scene) -> Edit:
    """The other configuration has the old values, so its signature has their hashes."""
    app = store_with_old_password(scene)
    old = scene.rows("config_value", application=app.name)
    app.put_config("in", host="h", password=PASSWORD)
    app.put_config("other", host="h", password=OLD)
    other = only(scene.rows("config", application=app.name, name="other"))
    return as_old_config(app, lambda sql: sql.put_back([("config", other | {"name": "in"}), *old]))


@case("change", "config.application")
def signature_of_a_configuration_of_another_application(scene: Scene) -> Edit:
    app = store_with_old_password(scene)
    old = scene.rows("config_value", application=app.name)
    app.put_config("in", host="h", password=PASSWORD)
    other = only(scene.rows("config", application=store_with_old_password(scene).name))
    return as_old_config(app, lambda sql: sql.put_back([("config", other | {"application": app.name}), *old]))


@case("restore", "config_value", needs_memory=True)
def older_configuration(scene: Scene) -> Edit:
    app = store_with_old_password(scene)
    old = app.data("config")
    app.put_config("in", host="h", password=PASSWORD)
    return as_old_config(app, lambda sql: sql.put_back(old))


@case("restore", "config", needs_memory=True)
def deleted_configuration(scene: Scene) -> Edit:
    app = store_with_old_password(scene)
    old = app.data("config")
    app.delete("/config/in")
    return as_old_config(app, lambda sql: sql.put_back(old))


# Mappings


def accounts(scene: Scene, **settings: Any) -> tuple[App, dict[str, str]]:
    """An application with the user mallory, and the key of that user's mapping."""
    app = App(scene, "individual", users=[ANN, MALLORY], **settings)
    return app, {"application": app.name, "principal": MALLORY}


def as_mapped(app: App, value: str, apply: Callable[[Sql], object]) -> Edit:
    return Edit(apply, app.shows("credentials", value), f"mapping {app.name}/{MALLORY}")


@case("add", "mapping")
def new_mapping(scene: Scene) -> Edit:
    """Without fields, the name of the account is all that a program needs."""
    app, key = accounts(scene, fields=[])
    app.put_mapping(ANN)
    row = only(scene.rows("mapping", application=app.name)) | key | {"exclusive_id": None, "signature": None}
    return as_mapped(app, ANN, lambda sql: sql.insert("mapping", **row))


@case("change", "mapping.principal")
def mapping_with_another_owner(scene: Scene) -> Edit:
    app, _ = accounts(scene, fields=[])
    app.put_mapping(ANN)
    return as_mapped(app, ANN, lambda sql: sql.update("mapping", {"application": app.name}, principal=MALLORY))


@case("change", "mapping.application")
def mapping_from_another_application(scene: Scene) -> Edit:
    (app, _), (own, key) = accounts(scene, fields=[]), accounts(scene, fields=[])
    own.put_mapping(MALLORY, external_id="root")
    return as_mapped(app, "root", lambda sql: sql.update("mapping", key, application=app.name))


@case("change", "mapping.external_id")
def mapping_with_another_account(scene: Scene) -> Edit:
    app, key = accounts(scene)
    app.put_mapping(MALLORY)
    return as_mapped(app, "root", lambda sql: sql.update("mapping", key, external_id="root"))


@case("change", "mapping.disabled_by_administrator")
def mapping_that_an_administrator_has_disabled(scene: Scene) -> Edit:
    app, key = accounts(scene)
    app.put_mapping(MALLORY, disabled_by_administrator=True)
    return as_mapped(app, PASSWORD, lambda sql: sql.update("mapping", key, disabled_by_administrator=False))


@case("change", "mapping.disabled_by_user")
def mapping_that_its_user_has_disabled(scene: Scene) -> Edit:
    app, key = accounts(scene)
    app.put_mapping(MALLORY)
    scene.call(scene.m1, "mallory", "PUT", f"{app.path}/mapping", {"enabled": False})
    return as_mapped(app, PASSWORD, lambda sql: sql.update("mapping", key, disabled_by_user=False))


def two_mappings(scene: Scene) -> App:
    """Both apply to the user that runs the tests, who gets the first one. The second has the password."""
    app = App(scene, "group", users=[OWN_USER])
    app.put_mapping(OWN_USER, "restricted", position=1)
    app.put_mapping(OWN_GROUP, position=2)
    return app


@case("change", "mapping.position")
def mapping_moved_to_the_front(scene: Scene) -> Edit:
    app = two_mappings(scene)
    key, works = {"application": app.name, "principal": OWN_GROUP}, app.shows("credentials", caller=None)
    return Edit(lambda sql: sql.update("mapping", key, position=0), works, f"mapping {app.name}/{OWN_GROUP}")


@case("change", "mapping_value.envelope")
def old_ciphertext_of_a_mapping(scene: Scene) -> Edit:
    app, key = accounts(scene)
    app.put_mapping(MALLORY, OLD)
    old = scene.rows("mapping_value", **key)
    app.put_mapping(MALLORY)
    return as_mapped(app, OLD, lambda sql: sql.put_back(old))


@case("add", "mapping_value")
def value_that_a_mapping_has_lost(scene: Scene) -> Edit:
    app, key = accounts(scene)
    app.put_mapping(MALLORY, OLD)
    old = scene.rows("mapping_value", **key)
    app.put_mapping(MALLORY, credentials={"host": "h"})
    return as_mapped(app, OLD, lambda sql: sql.put_back(old))


def earlier_mapping(scene: Scene, later: Callable[[App], object]) -> Edit:
    app, _ = accounts(scene)
    app.put_mapping(MALLORY, OLD)
    old = app.data("mapping")
    later(app)
    return as_mapped(app, OLD, lambda sql: sql.put_back(old))


@case("restore", "mapping_value", needs_memory=True)
def older_credentials(scene: Scene) -> Edit:
    return earlier_mapping(scene, lambda app: app.put_mapping(MALLORY))


@case("restore", "mapping", needs_memory=True)
def formerly_enabled_mapping(scene: Scene) -> Edit:
    return earlier_mapping(scene, lambda app: app.put_mapping(MALLORY, OLD, disabled_by_administrator=True))


@case("restore", "mapping", needs_memory=True)
def deleted_mapping(scene: Scene) -> Edit:
    return earlier_mapping(scene, lambda app: app.delete(f"/mappings/{MALLORY}"))
