# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An ssod without cryptography. It has only the state that the modules can see.

Every request and every answer is compared with the OpenAPI description of the real ssod. A difference fails the test.

It does not handle HTTP: handle() takes a request and returns a status and a document.
"""

from __future__ import annotations

import base64
import copy
import dataclasses
import hashlib
import json
import re
import typing as t

from ansible_collections.holdfast.sso.tests.unit.support import fake_mappings, fake_rotation, openapi_check
from ansible_collections.holdfast.sso.tests.unit.support.fake_problem import Problem

__all__ = ["KEY_CANARY", "FakeSsod", "Problem", "Undescribed", "media_type"]

# This text stands for key bytes, which must never appear in any output. As in the real ssod, only the backup itself contains them.
KEY_CANARY = "canary-key-bytes-7f3a"


@dataclasses.dataclass(frozen=True)
class Undescribed:
    """A Problem or a document for `FakeSsod.overrides` that today's ssod is not described to send. `reason` says who would send it."""

    answer: t.Any
    reason: str


def media_type(status: int) -> str:
    return "application/problem+json" if status >= 400 else "application/json"


class FakeSsod(fake_mappings.FakeMappings, fake_rotation.FakeRotation):
    """The server m1 of an environment with the standby m2 and the server s1; m1 is the active master."""

    def __init__(self) -> None:
        self.calls: list[tuple[str, str, t.Any]] = []
        self.needs_replica = False  # whether the last request had the header for that
        # A test can put a Problem or a document here, which then replaces the answer: {"GET /v1/secret": Problem(...)}.
        # A function gets the target and the body of the request, and returns one of them.
        self.overrides: dict[str, t.Any] = {}
        self._errors: list[str] = []
        # The backups that this process made for recipients, by SHA-256. Only these can be verified without an identity.
        self._backups: dict[str, dict[str, t.Any]] = {}
        self._serial = 0
        self.mastership = "active"
        self.cached_at: str | None = None  # a server without its database says since when it has a value
        self.state: dict[str, t.Any] = {
            "master": "m1",
            "epoch": 3,
            "keys": [],
            "held": [],
            "next": None,
            "under_retired": 0,
            "backup": None,
            "backup_file": None,
            "servers": {},
            "revocations": [],
            "applications": {},
            "roles": {"sso_administrator": [], "sso_affiliate_administrator": [], "sso_auditor": ["group:audit"]},
            "configs": {},
            "mappings": {},
            "unit_credentials": {},
            "unsigned": [],
        }
        for name in ("m1", "m2", "s1"):
            self.enrol(name, f"{name}.example.com:7443", name.startswith("m"))

    # Test setup -------------------------------------------------------------------------------------------------------

    def enrol(self, name: str, address: str, may_become_master: bool) -> None:
        last_seen = {"attached": True, "key_id": self.current_key_id(), "sealed_key_id": None, "epoch": self.state["epoch"]}
        if name in self.state["servers"]:
            last_seen = {field: self.state["servers"][name][field] for field in last_seen}
        self.state["servers"][name] = {
            "name": name,
            "address": address,
            "may_become_master": may_become_master,
            **last_seen,
            "standing": "attached",
            "version": "0.1.0",
            "last_seen": "2026-11-23T12:00:00Z",
            "audit_sequence": None,
            "audit_head": None,
            "signed": True,
        }

    def new_key_id(self) -> str:
        self._serial += 1
        return hashlib.sha256(b"key %d" % self._serial).hexdigest()[:32]

    def generate(self) -> str:
        key_id = self.new_key_id()
        self.make_current({"key_id": key_id, "created_at": "2026-11-23T12:00:00Z", "retired_at": None})
        self.state["held"] = [key["key_id"] for key in self.state["keys"]]
        return key_id

    def make_current(self, new: dict[str, t.Any]) -> None:
        for key in self.state["keys"]:
            key.update(state="retired", retired_at="2026-11-23T12:00:00Z")
        self.state["keys"].append({**new, "state": "current"})

    def notification_result(self, name: str) -> dict[str, t.Any]:
        """What the master reports about a server that it has notified, and that then has all keys."""
        return {
            "name": name,
            "reachable": True,
            "attached": True,
            "key_id": self.current_key_id(),
            "held_key_ids": list(self.state["held"]),
            "sealed_key_id": None,
            "epoch": self.state["epoch"],
            "seconds": 0.1,
            "detail": None,
        }

    def give_current_key(self, *names: str) -> None:
        for name in names or self.state["servers"]:
            self.state["servers"][name]["key_id"] = self.current_key_id()

    def snapshot(self) -> dict[str, t.Any]:
        return copy.deepcopy(self.state)

    def current_key_id(self) -> str | None:
        return self.state["keys"][-1]["key_id"] if self.state["keys"] else None

    def write_requests(self) -> list[str]:
        """The requests that were meant to change something."""
        read_only = re.compile(r"GET |.*dry_run=true|POST /v1/secret/backup$")
        return [
            f"{method} {target}"
            for method, target, body in self.calls
            if not read_only.match(f"{method} {target}") and not (isinstance(body, dict) and (body.get("dry_run") or body.get("record") is False))
        ]

    # Requests ---------------------------------------------------------------------------------------------------------

    def handle(self, method: str, target: str, content: bytes) -> tuple[int, dict[str, t.Any]]:
        body = json.loads(content) if content else None
        self.calls.append((method, target, body))
        errors = openapi_check.request_errors(method, target, body)
        override = self.overrides.get(f"{method} {target.partition('?')[0]}")
        answer = override.answer if isinstance(override, Undescribed) else override
        if callable(answer):
            answer = answer(target, body)
        if answer is None:
            answer = Problem(400, "malformed-request") if errors else self._answer(method, target, body or {})
        status, document = (answer.status, answer.document) if isinstance(answer, Problem) else (200, answer)
        if not isinstance(override, Undescribed):
            errors += openapi_check.response_errors(method, target, status, media_type(status), document)
        self._errors += [f"{method} {target}: {error}" for error in errors]
        return status, document

    def assert_matches_openapi(self) -> None:
        """Fail if a request or an answer since the last check was not as described. handle() runs in a thread, where it cannot fail a test."""
        errors, self._errors = self._errors, []
        if errors:
            raise AssertionError("\n  ".join(["The OpenAPI description of ssod does not allow this:", *dict.fromkeys(errors)]))

    def _answer(self, method: str, target: str, body: dict[str, t.Any]) -> dict[str, t.Any] | Problem:
        path, _unused, query = target.partition("?")
        for known_method, pattern, handler in ROUTES:
            match = re.fullmatch(pattern, path)
            if match and known_method == method:
                try:
                    return handler(self, *match.groups(), body=body, dry_run="dry_run=true" in query, query=query)
                except Problem as problem:
                    return problem
        return Problem(404, "no-such-path", f"the fake has nothing at {path}")

    def get_status(self, **_unused: t.Any) -> dict[str, t.Any]:
        backup = self.state["backup"] or {}
        return {
            "server": self.this_server(),
            "database": {"reachable": True, "kind": "sqlite", "detail": None, "schema_fits": True, "collation_problem": None, "newest_snapshot": None},
            "environment": {
                "id": "5e5e5e5e-0000-4000-8000-000000000001",
                "master": self.state["master"],
                "epoch": self.state["epoch"],
                "epoch_since": "2026-11-23T12:00:00Z",
                "master_confirmed_seconds": 0.5 if self.state["master"] else None,
                "disabled_at": None,
                "current_key_id": self.current_key_id(),
                "backup_verified_at": backup.get("verified_at"),
                "backup_place": backup.get("place"),
                "backup_file": self.state["backup_file"],
            },
            "servers": list(self.state["servers"].values()),
            "servers_read_at": None,
            "standbys": None,
            "takeovers": None,
            "rollback": None,
            "held": [],
            "snapshots": None,
            "local_copy": None,
            "forgotten_changes": {"count": 0, "values": []},
            "unfinished_deletions": [],
            "rights": {"checked": True, "ever_checked": True, "rejected": len(self.state["unsigned"]), "put_back": 0, "sentence": None},
        }

    def this_server(self) -> dict[str, t.Any]:
        return {
            "name": "m1",
            "version": "0.1.0",
            "state": "attached",
            "since": "2026-11-23T12:00:00Z",
            "uptime_seconds": 60,
            "sentence": "attached",
            "key_id": self.current_key_id(),
            "sealed_key_id": self.current_key_id(),
            "held_key_ids": self.state["held"],
            "sealing": {"key": "file", "sealed_under": "file", "problem": None, "cache": None},
            "epoch": self.state["epoch"],
            "master": self.state["master"],
            "mastership": self.mastership,
            "managed_by": "operator",
            "promotion": "manual",
            "next": None,
            "mandate": True,
            "may_become_master": True,
            "unfit": [],
            "can_encrypt": self.state["backup"] is not None,
            "can_decrypt": bool(self.state["held"]),
            "keyring_borrowed": False,
            "removed": False,
            "audit_problem": "",
            "memory_problem": "",
            "snapshot_key_problem": "",
            "slow_database": "",
            "certificate_expires_at": "2027-11-23T12:00:00Z",
            "certificate": {
                "key": "1e" * 32,
                "serial": "1e",
                "expires_at": "2027-11-23T12:00:00Z",
                "days_left": 365,
                "expiring_authority": "",
                "renewal_problem": None,
                "issuer": "ca" * 32,
                "authorities": ["ca" * 32],
                "revoked": False,
            },
        }

    def get_secret(self, **_unused: t.Any) -> dict[str, t.Any]:
        return {
            "environment_id": "5e5e5e5e-0000-4000-8000-000000000001",
            "current_key_id": self.current_key_id(),
            "epoch": self.state["epoch"],
            "generated_at": self.state["keys"][-1]["created_at"] if self.state["keys"] else None,
            "keys": self.state["keys"] + ([{**self.state["next"], "state": "next"}] if self.state["next"] else []),
            "held_key_ids": self.state["held"],
            "pruned_key_ids": self.state.get("pruned", []),
            "sealed_key_id": self.current_key_id(),
            "backup": self.state["backup"],
        }

    def generate_secret(self, **_unused: t.Any) -> dict[str, t.Any]:
        if self.state["keys"]:
            raise Problem(409, "secret-exists")
        if self.mastership != "active":
            raise Problem(409, "not-master")
        self.generate()
        return self.get_secret()

    def make_backup(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        if not self.state["keys"]:
            raise Problem(409, "no-secret")
        self._serial += 1
        key_ids = [key["key_id"] for key in self.get_secret()["keys"]]
        contents = {"passphrase": body.get("passphrase"), "key_ids": key_ids, "nonce": self._serial, "key": KEY_CANARY}
        sealed = b"fake age file " + base64.b64encode(json.dumps(contents).encode())
        sha256 = hashlib.sha256(sealed).hexdigest()
        self._backups[sha256] = contents
        about = {
            "format": "holdfast backup 1",
            "environment_id": "5e5e5e5e-0000-4000-8000-000000000001",
            "current_key_id": self.current_key_id(),
            "key_ids": key_ids,
            "made_at": "2026-11-23T12:00:00Z",
            "made_by": "m1",
            "protection": "passphrase" if "passphrase" in body else "recipients",
            "reminder": body.get("reminder"),
            "sha256": sha256,
        }
        return {"backup": base64.b64encode(sealed).decode(), "about": about}

    def open_backup(self, body: dict[str, t.Any]) -> tuple[dict[str, t.Any], str]:
        sealed = base64.b64decode(body["backup"])
        sha256 = hashlib.sha256(sealed).hexdigest()
        if not sealed.startswith(b"fake age file "):
            raise Problem(422, "backup-damaged")
        contents = json.loads(base64.b64decode(sealed.rpartition(b" ")[2]))
        if contents["passphrase"] is None and not body.keys() & {"identity", "shares"} and sha256 not in self._backups:
            raise Problem(422, "wrong-passphrase")
        if contents["passphrase"] != body.get("passphrase"):
            raise Problem(422, "wrong-passphrase")
        return contents, sha256

    def verify_backup(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        contents, sha256 = self.open_backup(body)
        if body["record"]:
            self.state["backup"] = {
                "key_id": self.current_key_id(),
                "verified_at": "2026-11-23T12:00:00Z",
                "place": body["place"],
                "sha256": sha256,
                "protection": "recipients" if contents["passphrase"] is None else "passphrase",
            }
        return {
            "environment_id": "5e5e5e5e-0000-4000-8000-000000000001",
            "current_key_id": contents["key_ids"][-1],
            "key_ids": contents["key_ids"],
            "sha256": sha256,
        }

    def restore(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        contents, _sha256 = self.open_backup(body)
        changed = not set(contents["key_ids"]) <= set(self.state["held"])
        if changed and not body["dry_run"]:
            self.state["held"] = list(contents["key_ids"])
        return {"changed": changed, "current_key_id": contents["key_ids"][-1], "key_ids": contents["key_ids"], "left_out_key_ids": []}

    def distribute(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        names = body["servers"] or list(self.state["servers"])
        self.give_current_key(*names)
        next_key = self.state["next"] or {}
        return {"key_id": self.current_key_id(), "next_key_id": next_key.get("key_id"), "servers": [self.notification_result(name) for name in names]}

    def get_master(self, **_unused: t.Any) -> dict[str, t.Any]:
        return {
            "this_server": "m1",
            "master": self.state["master"],
            "epoch": self.state["epoch"],
            "mastership": self.mastership,
            "managed_by": "operator",
            "promotion": "manual",
            "may_become_master": True,
            "sentence": f"{self.mastership}: a fake",
        }

    def activate(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        epoch = self.state["epoch"]
        changed = self.mastership != "active"
        # As in the real ssod, the expected epoch does not matter for a server that is already active.
        if changed and body.get("expected_epoch", epoch) != epoch:
            condition = f"epoch {body['expected_epoch']} was expected; the database is at epoch {epoch}"
            raise Problem(409, "activation-refused", f"m1 cannot become the master: {condition}", [condition])
        if changed and not body["dry_run"]:
            self.mastership = "active"
            self.state.update(master="m1", epoch=epoch + 1)
        return {"changed": changed, "master": self.state["master"], "epoch": self.state["epoch"], "servers": []}

    def deactivate(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        changed = self.mastership == "active"
        if changed and not body["dry_run"]:
            self.mastership = "passive"
            self.state.update(master=None, epoch=self.state["epoch"] + 1)
        return {"changed": changed, "epoch": self.state["epoch"], "recorded": True}

    def list_servers(self, **_unused: t.Any) -> dict[str, t.Any]:
        return {"servers": list(self.state["servers"].values())}

    def put_server(self, name: str, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        self.enrol(name, body["address"], body["may_become_master"])
        return self.state["servers"][name]

    def delete_server(self, name: str, **_unused: t.Any) -> dict[str, t.Any]:
        if name not in self.state["servers"]:
            raise Problem(404, "server-not-found")
        del self.state["servers"][name]
        key = hashlib.sha256(name.encode()).hexdigest()
        times = {"expires_at": "2027-11-23T12:00:00Z", "revoked_at": "2026-11-23T12:00:00Z"}
        self.state["revocations"].append({"name": name, "key": key, "serial": "1f", **times})
        return {"revoked": list(self.state["revocations"])}

    def adopt_rights(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        """Two rows make a page."""
        rest = sorted((row for row in self.state["unsigned"] if row["name"] > (body["after"] or "")), key=lambda row: row["name"])
        page = rest[:2]
        if not body["dry_run"]:
            self.state["unsigned"] = [row for row in self.state["unsigned"] if row not in page]
        return {"checked": len(page), "rows": page, "next": page[-1]["name"] if rest[2:] else None}

    def list_revocations(self, **_unused: t.Any) -> dict[str, t.Any]:
        return {"revocations": list(self.state["revocations"])}

    def list_applications(self, **_unused: t.Any) -> dict[str, t.Any]:
        return {"applications": list(self.state["applications"].values())}

    def get_application(self, name: str, **_unused: t.Any) -> dict[str, t.Any]:
        if name not in self.state["applications"]:
            raise Problem(404, "application-not-found", f"there is no application {name}")
        return self.state["applications"][name]

    def put_application(self, name: str, body: dict[str, t.Any], dry_run: bool = False, **_unused: t.Any) -> dict[str, t.Any]:
        before = self.state["applications"].get(name, {"name": name, **NEW_APPLICATION, "version": 0})
        version = before["version"]
        if body.get("if_version", version) != version:
            raise Problem(409, "version-conflict")
        given_fields = {field: body[field] for field in before if field in body}
        desired = {**before, **given_fields, **{group: {**before[group], **body.get(group, {})} for group in ("flags", "history")}}
        if desired["enabled"] and not desired["users"] and not desired["administrators"]:
            raise Problem(422, "application-incomplete", conditions=["nobody may use it"])
        plan = {
            "changes": [f"{field} changes" for field in desired if _unordered(desired[field]) != _unordered(before[field])],
            "destroys": self.data_loss(before, desired),
        }
        if not version:
            plan["changes"].append("it is created")
        if plan["destroys"] and body.get("data_loss") != "accept":
            raise Problem(409, "data-loss", conditions=plan["destroys"])
        if plan["changes"] and not dry_run:
            desired["version"] = version + 1
            self.state["applications"][name] = desired
        return {**(desired if plan["changes"] else before), "plan": plan}

    def data_loss(self, before: dict[str, t.Any], desired: dict[str, t.Any]) -> list[str]:
        removed_fields = {field["name"] for field in before["fields"]} - {field["name"] for field in desired["fields"]}
        bags = [bag["properties"] for (owner, _name), bag in self.state["configs"].items() if owner == before["name"]]
        if before["type"] != desired["type"]:
            return [f"{len(bags)} configurations are deleted"] if bags else []
        return [f"field {field} is deleted" for field in sorted(removed_fields) if any(field in bag for bag in bags)]

    def delete_application(self, name: str, query: str, dry_run: bool, **_unused: t.Any) -> dict[str, t.Any]:
        self.get_application(name)
        destroys = [f"{len(self.config_summaries(name))} configurations are deleted"] if self.config_summaries(name) else []
        if destroys and "with_data=true" not in query:
            raise Problem(409, "application-in-use")
        if dry_run:
            return {"destroys": destroys}
        self.state["configs"] = {key: bag for key, bag in self.state["configs"].items() if key[0] != name}
        del self.state["applications"][name]
        return {"destroys": destroys}

    def list_roles(self, **_unused: t.Any) -> dict[str, t.Any]:
        return {"roles": [self.role_document(name, members) | {"lost": []} for name, members in self.state["roles"].items()]}

    @staticmethod
    def role_document(name: str, members: list[str]) -> dict[str, t.Any]:
        configured = ["group:sso-admins"] if name == "sso_administrator" else []
        return {"role": name, "members": sorted(members), "configured": configured}

    def put_role(self, name: str, body: dict[str, t.Any], dry_run: bool, **_unused: t.Any) -> dict[str, t.Any]:
        before, desired = set(self.state["roles"][name]), set(body["members"])
        if not dry_run:
            self.state["roles"][name] = sorted(desired)
        changes = {"added": sorted(desired - before), "removed": sorted(before - desired)}
        return {**self.role_document(name, list(desired)), "changes": changes}

    def config_summaries(self, application: str) -> list[dict[str, t.Any]]:
        return [
            {
                "name": name,
                "version": bag["version"],
                "updated_at": "2026-11-23T12:00:00Z",
                "fields": sorted(bag["properties"]),
                "expires": {},
            }
            for (owner, name), bag in self.state["configs"].items()
            if owner == application
        ]

    def list_configs(self, application: str, **_unused: t.Any) -> dict[str, t.Any]:
        self.get_application(application)
        return {"configs": self.config_summaries(application)}

    def get_config(self, application: str, name: str, query: str = "", **_unused: t.Any) -> dict[str, t.Any]:
        fields = {field["name"]: field["masked"] for field in self.get_application(application)["fields"]}
        reveal = "reveal=true" in query
        if (application, name) not in self.state["configs"]:
            raise Problem(404, "config-not-found")
        bag = self.state["configs"][application, name]
        return {
            "application": application,
            "name": name,
            "version": bag["version"],
            "updated_at": "2026-11-23T12:00:00Z",
            "key_id": self.current_key_id(),
            "properties": {field: value for field, value in bag["properties"].items() if reveal or not fields[field]},
            "masked": sorted(field for field in bag["properties"] if fields[field]),
            "cached_at": self.cached_at,
            "rank": None,
            "expires": {},
        }

    def get_config_batch(self, application: str, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        """Only two configurations fit into an answer."""
        names = [name for name in body["names"][:2] if (application, name) in self.state["configs"]]
        return {"configs": [self.get_config(application, name) for name in names], "remaining": body["names"][2:]}

    def put_config(self, application: str, name: str, body: dict[str, t.Any], dry_run: bool, **_unused: t.Any) -> dict[str, t.Any]:
        declared = {field["name"] for field in self.get_application(application)["fields"]}
        desired = fake_mappings.decode_values(body, "properties") or {}
        undeclared = sorted({*desired, *body.get("generate", ())} - declared)
        if undeclared:
            conditions = [f"{field} is not declared" for field in undeclared]
            raise Problem(422, "invalid-value", f"{application} has no such fields", conditions)
        existing = self.state["configs"].get((application, name))
        version = existing["version"] if existing else 0
        if body.get("if_version", version) != version:
            raise Problem(409, "version-conflict")
        old = existing["properties"] if existing else {}
        kept = old if body.get("merge") or not body.keys() & {"properties", "ciphertexts"} else {}
        desired = {**kept, **desired, **{field: old.get(field, f"generated {field}") for field in body.get("generate", ())}}
        changes = {
            "added": sorted(set(desired) - set(old)),
            "changed": sorted(field for field in set(desired) & set(old) if desired[field] != old[field]),
            "removed": sorted(set(old) - set(desired)),
        }
        if existing is None or any(changes.values()):
            version += 1
            if not dry_run:
                self.state["configs"][application, name] = {"properties": dict(desired), "version": version}
        return {"version": version, "changes": changes, "new_dates": [], "former_values": []}

    def get_config_history(self, application: str, name: str, **_unused: t.Any) -> dict[str, t.Any]:
        return {"application": application, "name": name, "limits": NEW_APPLICATION["history"], "versions": []}

    def delete_config(self, application: str, name: str, dry_run: bool, **_unused: t.Any) -> dict[str, t.Any]:
        version = self.get_config(application, name)["version"]
        if not dry_run:
            del self.state["configs"][application, name]
        return {"version": version}


NEW_APPLICATION: dict[str, t.Any] = {
    "description": "",
    "contact": "",
    "enabled": False,
    "administrators": [],
    "users": [],
    "fields": [],
    "type": "config_store",
    "flags": {
        "tickets_allowed": False,
        "tickets_validated": True,
        "tickets_single_use": False,
        "ticket_timeout": 120,
        "credential_cache": True,
    },
    "history": {"versions": 10, "days": 30},
}


def _unordered(value: t.Any) -> t.Any:
    """Sort lists of principals, because their order does not matter. The order of fields does matter."""
    return sorted(value) if isinstance(value, list) and all(isinstance(each, str) for each in value) else value


ROUTES: list[tuple[str, str, t.Callable[..., dict[str, t.Any]]]] = [
    ("GET", "/v1/status", FakeSsod.get_status),
    ("GET", "/v1/secret", FakeSsod.get_secret),
    ("POST", "/v1/secret/generate", FakeSsod.generate_secret),
    ("POST", "/v1/secret/backup", FakeSsod.make_backup),
    ("POST", "/v1/secret/backup/verify", FakeSsod.verify_backup),
    ("POST", "/v1/secret/restore", FakeSsod.restore),
    ("POST", "/v1/secret/distribute", FakeSsod.distribute),
    ("GET", "/v1/master", FakeSsod.get_master),
    ("POST", "/v1/master/activate", FakeSsod.activate),
    ("POST", "/v1/master/deactivate", FakeSsod.deactivate),
    ("GET", "/v1/servers", FakeSsod.list_servers),
    ("PUT", "/v1/servers/([^/]+)", FakeSsod.put_server),
    ("DELETE", "/v1/servers/([^/]+)", FakeSsod.delete_server),
    ("GET", "/v1/revocations", FakeSsod.list_revocations),
    ("POST", "/v1/rights/adopt", FakeSsod.adopt_rights),
    ("GET", "/v1/roles", FakeSsod.list_roles),
    ("PUT", "/v1/roles/([^/]+)", FakeSsod.put_role),
    ("GET", "/v1/applications", FakeSsod.list_applications),
    ("GET", "/v1/applications/([^/]+)", FakeSsod.get_application),
    ("PUT", "/v1/applications/([^/]+)", FakeSsod.put_application),
    ("DELETE", "/v1/applications/([^/]+)", FakeSsod.delete_application),
    ("GET", "/v1/applications/([^/]+)/config", FakeSsod.list_configs),
    ("POST", "/v1/applications/([^/]+)/config-batch", FakeSsod.get_config_batch),
    ("GET", "/v1/applications/([^/]+)/config/([^/]+)", FakeSsod.get_config),
    ("GET", "/v1/applications/([^/]+)/config/([^/]+)/history", FakeSsod.get_config_history),
    ("GET", "/v1/applications/([^/]+)/mappings/([^/]+)/history", FakeSsod.get_config_history),
    ("PUT", "/v1/applications/([^/]+)/config/([^/]+)", FakeSsod.put_config),
    ("DELETE", "/v1/applications/([^/]+)/config/([^/]+)", FakeSsod.delete_config),
    *fake_mappings.ROUTES,
    *fake_rotation.ROUTES,
]
