# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Refuses a write of a configuration or mapping that would lose a value which may be in use."""

from __future__ import annotations

import os
import pwd
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule

DATA_LOSS_OPTION: Fields = {"type": "str", "choices": ["refuse", "accept"], "default": "refuse"}
# The activation of a pending value has this among the names of its changed fields.
TARGET_CHANGE = "the target"


def _find_last_write(versions: t.Sequence[Fields], field: str) -> int | None:
    return next((index for index, each in enumerate(versions) if each["written"] and field in each["written"]["fields"]), None)


def describe_overwrites(versions: t.Sequence[Fields], changes: Fields, generated: t.Collection[str], own_user: str = "") -> list[str]:
    """A sentence for each field whose last change the write would undo. `versions` are newest first. `own_user` is that of a mapping."""
    replaced, sentences = {*changes["changed"], *changes["removed"]}, []
    for field in sorted({*replaced, *generated}):
        index = _find_last_write(versions, field)
        if index is None:
            continue
        written, older = versions[index]["written"], versions[index + 1 :]
        if field in generated:
            if field in written["removed"] and older and older[0]["state"] == "kept":
                sentences.append(f"{field} would get a new value, but the one in version {older[0]['version']} may still be in use")
        elif TARGET_CHANGE in written["fields"]:
            sentences.append(f"{field} would lose the value that a change of password has set in its target too")
        elif written["action"] == "rollback":
            sentences.append(f"{field} would lose the value that {written['caller']} brought back at {written['time']}")
        elif written["caller"].lower() == own_user.lower():
            sentences.append(f"{field} would lose the value that its own user set at {written['time']}")
    return sentences


def describe_returning_values(versions: t.Sequence[Fields], changes: Fields, masked: t.Iterable[str], former_values: t.Collection[str]) -> list[str]:
    """A sentence for each masked field that could get a retired value back. ssod has found `former_values` in old versions."""
    sentences, destroyed = [], [each["version"] for each in versions if each["state"] == "destroyed"]
    is_cut_off = len(versions) > 1 and versions[-1]["version"] > 1
    for field in masked:
        index, is_changed = _find_last_write(versions, field), field in changes["changed"]
        if field in former_values:
            sentences.append(f"{field} would get a value back that somebody has replaced")
        elif destroyed and (is_changed or (field in changes["added"] and index is not None)):
            sentences.append(f"{field} could get the value of the destroyed version {destroyed[0]} back")
        elif is_changed and is_cut_off and index in (None, len(versions) - 1):
            sentences.append(f"{field} could get an old value back: the history no longer shows what its present value has replaced")
    return sentences


def read_versions(api: SsodClient, address: t.Sequence[str]) -> list[Fields]:
    """Newest first. An entry that has never existed has none."""
    return (api.find(*address, "history") or {}).get("versions", [])


def require_no_deleted_password(history: t.Sequence[Fields], address: t.Sequence[str], fields: t.Collection[str]) -> None:
    """Refuse to create a configuration again if a change of password had set one of these fields before its deletion."""
    versions = [each for each in history if each["written"]]
    last_writes = (next((each for each in versions if field in each["written"]["fields"]), None) for field in fields)
    if any(each and each["state"] == "kept" and TARGET_CHANGE in each["written"]["fields"] for each in last_writes):
        raise SsodError(
            "data-loss",
            f"{address[1]}/{address[-1]} is deleted, but its target may still have its changed password, so it was not created",
            "bring it back with `ssoctl config undelete`. If you mean it, say data_loss: accept",
        )


def require_no_loss(module: SsoModule, address: t.Sequence[str], preview: Fields, body: t.Mapping[str, t.Any], next_step: str) -> None:
    """`address` is the path of an entry that exists, or has existed. `preview` is the answer to a dry run of `body`."""
    changes = preview["changes"]
    generated = set(body.get("generate", ())).intersection(changes["added"])
    if not (changes["added"] or changes["changed"] or changes["removed"]):
        return
    api, values = module.api, body.get("properties") or body.get("credentials") or {}
    gone = {**{name: "become empty" for name in changes["changed"] if values.get(name) == ""}, **dict.fromkeys(changes["removed"], "be removed")}
    masked = [each["name"] for each in api.get(*address[:2])["fields"] if each["masked"]]
    losses = [f"the masked field {name} would {gone[name]}" for name in masked if name in gone]
    is_own = address[-1] == f"user:{module.params['caller'] or pwd.getpwuid(os.geteuid()).pw_name}"
    versions = read_versions(api, address)
    losses += describe_overwrites(versions, changes, generated, "" if is_own else address[-1])
    losses = losses or describe_returning_values(versions, changes, (name for name in masked if name not in generated), preview.get("former_values", ()))
    if losses:
        raise SsodError(
            "data-loss", f"{address[1]}/{address[-1]} would lose values, so nothing was changed", f"{next_step}. If you mean it, say data_loss: accept", losses
        )
