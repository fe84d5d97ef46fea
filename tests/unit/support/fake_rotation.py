# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The fake ssod's rotation of the master secret, step by step."""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.tests.unit.support.fake_problem import Problem


class FakeRotation:
    """A part of FakeSsod. It uses the state of FakeSsod. A server that is not attached does not get the next secret."""

    state: dict[str, t.Any]
    new_key_id: t.Callable[[], str]
    current_key_id: t.Callable[[], str | None]
    make_current: t.Callable[[dict[str, t.Any]], None]
    notification_result: t.Callable[[str], dict[str, t.Any]]

    def get_rotation(self, **_unused: t.Any) -> dict[str, t.Any]:
        next_key = self.state["next"]
        return {
            "current_key_id": self.current_key_id(),
            "next": next_key and {"key_id": next_key["key_id"], "created_at": next_key["created_at"], "backup": None},
            "values": {},
            "old_versions": {},
            "left": self.state["under_retired"],
            "predates_removal": next_key is not None and next_key["key_id"] in self.state.get("held_by_removed_servers", ()),
        }

    def prepare_rotation(self, **_unused: t.Any) -> dict[str, t.Any]:
        changed = self.state["next"] is None or self.get_rotation()["predates_removal"]
        if changed:
            key_id = self.new_key_id()
            self.state["next"] = {"key_id": key_id, "created_at": "2026-11-23T12:00:00Z", "retired_at": None}
            self.state["held"].append(key_id)
        return {"changed": changed, "current_key_id": self.current_key_id(), "next_key_id": self.state["next"]["key_id"]}

    def switch(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        servers = [name for name in self.state["servers"] if name not in body["without"]]
        if "s1" in servers and self.state["servers"]["s1"]["attached"] is False:
            raise Problem(409, "rotation-refused", conditions=["s1 does not hold it"])
        if not body["dry_run"]:
            self.make_current(self.state["next"])
            self.state.update(next=None, under_retired=2500)
        return {"changed": True, "current_key_id": self.current_key_id(), "servers": [self.notification_result(name) for name in servers]}

    def renew(self, body: dict[str, t.Any], **_unused: t.Any) -> dict[str, t.Any]:
        renewed = min(body["limit"], self.state["under_retired"])
        self.state["under_retired"] -= renewed
        place = {"kind": "config", "application": "a", "owner": "b", "field": "c"}
        return {"renewed": renewed, "last": place if renewed == body["limit"] else None, "damaged": [], "unreadable": []}


ROUTES: list[tuple[str, str, t.Callable[..., dict[str, t.Any]]]] = [
    ("GET", "/v1/secret/rotation", FakeRotation.get_rotation),
    ("POST", "/v1/secret/rotation/prepare", FakeRotation.prepare_rotation),
    ("POST", "/v1/secret/rotation/switch", FakeRotation.switch),
    ("POST", "/v1/secret/rotation/renew", FakeRotation.renew),
]
