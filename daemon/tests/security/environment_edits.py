"""Like row_edits.py, for the switch that disables SSO and for what the servers keep in their ledgers."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime
from typing import Any

from cryptography import x509
from edited_database import UNKNOWN_SIGNATURE, Scene, Sql
from row_edits import MALLORY, App, Case, Edit, case, enrol, only
from servers import Server

from ssod.core.crypto.x509 import public_key_hash
from ssod.core.ha.ledger import LEDGER_KIND_CANCEL_REVOCATION, format_ledger_time
from ssod.db.clock import as_utc

# These disable SSO, so each must run alone.
SWITCH_EDITS: dict[str, Case] = {}
# Only a server without a ledger shows that these would work. `row` is the loss that the status reports.
LEDGER_EDITS: dict[str, Case] = {}


def disabled_sso(scene: Scene, apply: Callable[[Sql], object]) -> Edit:
    works = App(scene, users=[MALLORY]).reveals()
    scene.m1.ok("PUT", "/v1/sso", {"enabled": False})
    return Edit(apply, works, "environment 1")


@case("change", "environment.disabled_at", SWITCH_EDITS)
def enabled_sso(scene: Scene) -> Edit:
    return disabled_sso(scene, lambda sql: sql.update("environment", {}, disabled_at=None))


@case("change", "environment.signature", SWITCH_EDITS)
def enabled_sso_with_an_unknown_secret(scene: Scene) -> Edit:
    return disabled_sso(scene, lambda sql: sql.update("environment", {}, disabled_at=None, signature=UNKNOWN_SIGNATURE))


@case("add", "environment", SWITCH_EDITS)
def new_environment_row(scene: Scene) -> Edit:
    def replace(sql: Sql) -> None:
        sql.run("UPDATE environment SET one = 1")  # lock it, because the master changes it all the time
        row = only(sql.select("environment"))
        sql.delete("environment")
        sql.insert("environment", **row | {"disabled_at": None, "signature": None})

    return disabled_sso(scene, replace)


@case("restore", "environment", SWITCH_EDITS)
def formerly_enabled_sso(scene: Scene) -> Edit:
    signature = only(scene.rows("environment"))["signature"]
    return disabled_sso(scene, lambda sql: sql.update("environment", {}, disabled_at=None, signature=signature))


class Revoked:
    """A program whose certificate is revoked."""

    def __init__(self, scene: Scene) -> None:
        self.scene, self.name = scene, scene.name("leaver")
        self.key = {"key": public_key_hash(x509.load_pem_x509_certificate(scene.files_of(self.name)[0].read_bytes()))}
        self.revoke()

    def revoke(self) -> None:
        body = {"name": self.name, "serial": "1", "expires_at": "2100-01-01T00:00:00Z"}
        self.scene.m1.ok("PUT", f"/v1/revocations/{self.key['key']}", body)

    def cancel(self) -> dict[str, Any]:
        """Returns the record of the cancellation."""
        self.scene.m1.ok("DELETE", f"/v1/revocations/{self.key['key']}")
        return only(self.scene.rows("signed_record", subject=self.key["key"]))

    def cancellation(self) -> dict[str, str]:
        """The record that would cancel the revocation, without a tag."""
        at = datetime.fromisoformat(str(only(self.scene.rows("certificate", **self.key))["revoked_at"]))
        return {"kind": LEDGER_KIND_CANCEL_REVOCATION, "subject": self.key["key"], "at": format_ledger_time(as_utc(at))}

    def edit(self, apply: Callable[[Sql], object]) -> Edit:
        def is_accepted(server: Server) -> bool:
            return self.scene.call(server, self.name, "GET", "/v1/status")[0] == 200

        return Edit(apply, is_accepted, f"the revocation of {self.name}")

    def changed(self, **columns: Any) -> Edit:
        return self.edit(lambda sql: sql.update("certificate", self.key, **columns))

    def cancelled(self, write_record: Callable[[Sql], object]) -> Edit:
        return self.edit(lambda sql: (write_record(sql), sql.update("certificate", self.key, revoked_at=None)))


@case("change", "certificate.revoked_at", LEDGER_EDITS)
def ended_revocation(scene: Scene) -> Edit:
    return Revoked(scene).changed(revoked_at=None)


@case("change", "certificate.key", LEDGER_EDITS)
def revocation_of_another_key(scene: Scene) -> Edit:
    return Revoked(scene).changed(key="a1" * 32)


@case("change", "certificate.expires_at", LEDGER_EDITS)
def expired_revocation(scene: Scene) -> Edit:
    """A server of an earlier version deletes it with the next revocation."""
    program = Revoked(scene)

    def expire(sql: Sql) -> None:
        sql.update("certificate", program.key, expires_at="2001-01-01 00:00:00.000000")
        sql.run("DELETE FROM certificate WHERE expires_at < '2002-01-01'")

    return program.edit(expire)


@case("add", "certificate", LEDGER_EDITS)
def valid_certificate_in_place_of_a_revoked_one(scene: Scene) -> Edit:
    program = Revoked(scene)
    row = only(scene.rows("certificate", **program.key)) | {"serial": "2", "revoked_at": None, "signature": None}
    return program.edit(lambda sql: (sql.delete("certificate", **program.key), sql.insert("certificate", **row)))


@case("restore", "certificate", LEDGER_EDITS)
def certificate_from_before_its_second_revocation(scene: Scene) -> Edit:
    program = Revoked(scene)
    program.cancel()
    old = scene.rows("certificate", **program.key)
    program.revoke()
    return program.edit(lambda sql: sql.put_back(old))


@case("add", "signed_record", LEDGER_EDITS)
def new_cancellation(scene: Scene) -> Edit:
    program = Revoked(scene)
    record = program.cancellation()
    return program.cancelled(lambda sql: sql.insert("signed_record", **record, tag=UNKNOWN_SIGNATURE))


def reused_tag(program: Revoked, real: dict[str, Any]) -> Edit:
    record = program.cancellation()
    return program.cancelled(lambda sql: sql.insert("signed_record", **record, tag=real["tag"]))


@case("change", "signed_record.subject", LEDGER_EDITS)
def cancellation_for_another_key(scene: Scene) -> Edit:
    return reused_tag(Revoked(scene), Revoked(scene).cancel())


@case("change", "signed_record.at", LEDGER_EDITS)
def cancellation_of_an_earlier_revocation(scene: Scene) -> Edit:
    program = Revoked(scene)
    real = program.cancel()
    program.revoke()
    return reused_tag(program, real)


def removed_server(scene: Scene, change_record: Callable[[Sql, dict[str, str]], object]) -> Edit:
    name = enrol(scene)
    old = scene.rows("server", name=name)
    scene.m1.ok("DELETE", f"/v1/servers/{name}")
    return Edit(
        lambda sql: (sql.put_back(old), change_record(sql, {"subject": name})),
        lambda server: scene.call(server, name, "POST", "/v1/peer/look", {"selftest": False})[0] == 200,
        f"the removal of server {name}",
    )


@case("change", "signed_record.kind", LEDGER_EDITS)
def removal_of_a_server_as_another_kind_of_record(scene: Scene) -> Edit:
    return removed_server(scene, lambda sql, key: sql.update("signed_record", key, kind=LEDGER_KIND_CANCEL_REVOCATION))


@case("restore", "server", LEDGER_EDITS)
def removed_server_without_its_record(scene: Scene) -> Edit:
    return removed_server(scene, lambda sql, key: sql.delete("signed_record", **key))


@case("restore", "signed_record", LEDGER_EDITS)
def cancellation_that_is_put_back(scene: Scene) -> Edit:
    program = Revoked(scene)
    real = program.cancel()
    program.revoke()
    return program.cancelled(lambda sql: sql.put_back([("signed_record", real)]))
