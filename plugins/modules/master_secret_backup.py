#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a verified backup of the master secret in a file. A bad new backup never replaces a good old one."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_secret_backup
short_description: Keep a verified backup of the master secret in a file on the managed host
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Makes a backup of the keyring, which contains the master secret and earlier ones. The backup is a standard C(age) file, encrypted with a
    passphrase or for recipients.
  - The module writes the backup beside O(path), reads it back from disk, decrypts it and compares the key ids. After that, the backup
    replaces an older one. The module reads it there once more.
  - An environment can have several backups, each with its own O(path) and O(place). One of them is I(recorded), and the status shows it. The
    module records a new backup, unless the recorded one is another file on this host that is current, and that C(ssod) finds intact. So the
    backup of the role C(holdfast.sso.master) stays the recorded one.
  - If the older file may have a secret that the new backup lacks and that was never pruned, the module renames it to
    C(NAME.kept-CHECKSUM.age), and warns. That includes a backup of another environment, and one whose description is missing or damaged.
  - The file C(PATH.about.json) contains the key ids, the reminder and the backup's SHA-256. You can read it without the passphrase.
  - Nothing changes as long as a current backup is recorded, the file at O(path) contains every key of the keyring, and the given
    passphrase opens it. The module makes a new backup if the file is missing or altered, or if the reminder, the kind of protection,
    O(recipients) or the passphrase are different.
  - To check the passphrase, the module must try it. That takes a second or two each time.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
  - holdfast.sso._ssod.actiongroup
attributes:
  safe_file_operations:
    description: The module writes a temporary file and moves it into place, so there is never a half-written file at O(path).
    support: full
options:
  path:
    description:
      - The backup file on the managed host. Its directory must exist.
      - A relative path begins at the task's working directory. With SSH, that is the home directory of the user who logs in.
      - Keep a copy of it and of C(PATH.about.json) on another host.
    type: path
    required: true
  passphrase_file:
    description:
      - A file on the managed host with the passphrase in one line. The line end is not part of the passphrase.
      - The file is refused if anybody but its owner can use it.
      - A relative path begins at the task's working directory. With SSH, that is the home directory of the user who logs in.
      - You need exactly one of O(passphrase_file), O(passphrase) and O(recipients).
    type: path
  passphrase:
    description:
      - The passphrase. Prefer O(passphrase_file), so that Ansible never has the passphrase.
    type: str
  recipients:
    description:
      - The C(age) recipients (C(age1...)) that can open the backup.
    type: list
    elements: str
  reminder:
    description:
      - A note that reminds people of the passphrase, or of the place of the identities. Anybody can read it without the passphrase.
    type: str
  place:
    description:
      - Where the backup is, in words that help people find it in an incident. It is recorded with the backup.
      - By default the name of the managed host, a colon and O(path). If it begins like that, and any more text follows a semicolon and a
        space, the status of this host says when the file is missing or different.
    type: str
  primary:
    description:
      - Whether this must be the recorded backup. If another one is recorded, the module makes a new backup, and records it.
      - Set it in at most one task. The role C(holdfast.sso.master) sets it.
    type: bool
    default: false
    version_added: 0.4.0
  mode:
    description:
      - The permissions of the backup file, as a quoted octal number such as V("0640"). The task refuses a number such as C(640) without
        quotes, because YAML reads it as a decimal number.
    type: raw
    default: "0600"
  owner:
    description:
      - The owner of the backup file. By default the user that runs the task.
    type: str
  group:
    description:
      - The group of the backup file.
    type: str
seealso:
  - module: holdfast.sso.master_secret
  - module: holdfast.sso.master_secret_restore
"""

EXAMPLES = r"""
# /root/backup-passphrase on the master has one line and the mode 0600. Keep a copy of it on another host.
- name: Find the active master
  ansible.builtin.import_role:
    name: holdfast.sso.master
    tasks_from: find

- name: The master has a directory for backups
  ansible.builtin.file:
    path: /var/lib/sso-backup
    state: directory
    mode: "0700"
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: The master secret has a verified backup
  holdfast.sso.master_secret_backup:
    path: /var/lib/sso-backup/master-secret.age
    passphrase_file: /root/backup-passphrase
    reminder: "the envelope in the safe, building 2"
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true

- name: The master secret has a second backup that the two recovery officers can open
  holdfast.sso.master_secret_backup:
    path: /var/lib/sso-backup/officers.age
    recipients:  # replace these by your own public keys, from age-keygen
      - age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p
      - age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg
  become: true
  delegate_to: "{{ sso_active_master }}"
  run_once: true
"""

RETURN = r"""
backup:
  description: The backup. In check mode, what is known about it.
  returned: success
  type: dict
  contains:
    path:
      description: The file.
      type: str
    about_path:
      description: The file beside it that describes it.
      type: str
    place:
      description: Where the backup is.
      type: str
    sha256:
      description: The file's SHA-256.
      type: str
    current_key_id:
      description: The key id of the current secret in the backup.
      type: str
    key_ids:
      description: Every key id in the backup.
      type: list
      elements: str
    protection:
      description: V(passphrase) or V(recipients).
      type: str
    kept_as:
      description: The new name of the older file, if it was not overwritten. Otherwise V(none).
      type: str
      version_added: 0.3.0
    reasons:
      description: Why the backup was made. In check mode, why it would be made. Empty if it stays as it is.
      type: list
      elements: str
"""

import base64
import dataclasses
import json
import os
import platform
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError, impersonate_unix_user
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import ChangePlan, Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._backups.credentials import PASSPHRASE_ARGUMENT_SPEC, backup_credential
from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import (
    ABOUT_SUFFIX,
    keep_backup,
    name_to_keep,
    read_description,
)
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import (
    file_mode_error,
    read_file_if_exists,
    set_file_permissions,
    sha256_hex,
    staged_file,
)

SPEC: dict[str, t.Any] = {
    **PASSPHRASE_ARGUMENT_SPEC,
    "path": {"type": "path", "required": True},
    "recipients": {"type": "list", "elements": "str"},
    "reminder": {"type": "str"},
    "place": {"type": "str"},
    "primary": {"type": "bool", "default": False},
    "mode": {"type": "raw", "default": "0600"},
    "owner": {"type": "str"},
    "group": {"type": "str"},
}
BACKUP_CREDENTIAL_OPTIONS = ["passphrase_file", "passphrase", "recipients"]


def desired_backup(params: t.Mapping[str, t.Any], hostname: str) -> Fields:
    """The wanted backup, from the options and the defaults that depend on the host."""
    path = os.path.abspath(params["path"])
    return {
        "path": path,
        "about_path": path + ABOUT_SUFFIX,
        "place": params["place"] or f"{hostname}:{path}",
        "protection": "recipients" if params["recipients"] else "passphrase",
        "recipients": sorted(set(params["recipients"] or ())),
        "reminder": params["reminder"] or "",
    }


def read_other_backup(api: SsodClient, secret: t.Mapping[str, t.Any], place: str, sha256: str | None) -> str | None:
    """If a current backup is recorded for another place: "intact", or "unchecked" if ssod cannot see its file. Otherwise None."""
    recorded = secret["backup"]
    if not recorded or recorded["key_id"] != secret["current_key_id"] or recorded["place"] == place or recorded["sha256"] == sha256:
        return None
    # A rotation waits until a backup with the next secret is recorded.
    if any(key["state"] == "next" for key in secret["keys"]) and not (api.get("secret", "rotation")["next"] or {}).get("backup"):
        return None
    state = (api.get("status")["environment"] or {}).get("backup_file")
    if state in {"missing", "different"}:
        return None
    return "intact" if state == "intact" else "unchecked"


def reasons_for_backup(secret: t.Mapping[str, t.Any], spec: Fields, sha256: str | None, metadata: Fields, *, must_be_recorded: bool) -> list[str]:
    """Every reason to make a new backup."""
    recorded = secret["backup"] or {}
    reasons = {
        "there is no file": sha256 is None,
        "no backup of the current secret is recorded": recorded.get("key_id") != secret["current_key_id"],
        "the file is not the recorded backup": must_be_recorded and sha256 is not None and sha256 != recorded.get("sha256"),
        "its metadata file is missing or belongs to another backup": sha256 is not None and sha256 != metadata.get("sha256"),
        "it has a different current secret": sha256 is not None and metadata.get("current_key_id") != secret["current_key_id"],
        "it does not hold every key": not _keyring_key_ids(secret) <= set(metadata.get("key_ids") or ()),
        "its reminder is different": (metadata.get("reminder") or "") != spec["reminder"],
        "its protection is different": metadata.get("protection") != spec["protection"],
        "it is for other recipients": (metadata.get("recipients") or []) != spec["recipients"],
    }
    return [reason for reason, applies in reasons.items() if applies]


def plan_backup(secret: t.Mapping[str, t.Any], spec: Fields, sha256: str | None, reasons: list[str]) -> ChangePlan:
    """Make a backup if there is a reason. Its SHA-256 cannot be predicted."""
    predicted = backup_view(spec, None if reasons else sha256, secret["current_key_id"], _keyring_key_ids(secret))
    return ChangePlan(bool(reasons), {**predicted, "reasons": reasons, "kept_as": _name_to_keep(secret, spec, predicted["key_ids"]) if reasons else None})


def _name_to_keep(secret: t.Mapping[str, t.Any], spec: Fields, key_ids: t.Iterable[str]) -> str | None:
    return name_to_keep(spec["path"], secret["environment_id"], [*key_ids, *(secret.get("pruned_key_ids") or ())])


def backup_view(spec: Fields, sha256: str | None, key_id: str | None, key_ids: t.Iterable[str]) -> Fields:
    """A backup in the form that the module returns."""
    fields = {name: spec[name] for name in ("path", "about_path", "place", "protection")}
    return {**fields, "sha256": sha256, "current_key_id": key_id, "key_ids": sorted(key_ids)}


def diff_view(backup: Fields) -> Fields:
    """What --diff shows of a backup."""
    return {name: backup.get(name) or None for name in ("path", "sha256", "current_key_id", "key_ids", "protection", "recipients", "reminder", "reasons")}


def check_backup_passphrase(module: SsoModule, spec: Fields, sha256: str) -> list[str]:
    """Test whether the passphrase still opens the backup. If not, return this as a reason for a new backup.

    A backup for `recipients` cannot be tested without a private key. For such a backup, `reasons_for_backup` compares the recipients. In check mode,
    the passphrase file can be missing, because the task that copies it to this host has copied nothing. Then nothing is tested.
    """
    file = module.params["passphrase_file"]
    if spec["protection"] == "recipients" or (module.check_mode and file and not os.path.exists(file)):
        return []
    try:
        verification = {**backup_credential(module), "place": spec["place"], "record": False}
        verify_backup_file(module.api, spec["path"], sha256, verification)
    except SsodError as error:
        if error.problem != "wrong-passphrase":
            raise
        module.warn(f"the passphrase does not open {spec['path']}, so the new backup and later snapshots get another one. Earlier ones keep theirs")
        return ["the passphrase does not open it"]
    return []


def make_backup(module: SsoModule, spec: Fields, secret: t.Mapping[str, t.Any], *, record: bool) -> Fields:
    """Make the backup, write it, verify it, move it into place, and verify it there again."""
    credential = backup_credential(module)
    request = dict(credential) if credential else {"recipients": module.params["recipients"]}
    if spec["reminder"]:
        request["reminder"] = spec["reminder"]
    response = module.api.post("secret", "backup", body=request)
    # Add the recipients to the description of the backup, because an age file does not name them. They are public keys.
    metadata = {**response["about"], **({} if credential else {"recipients": spec["recipients"]})}
    verification = {**credential, "place": spec["place"]}

    with staged_file(spec["path"]) as backup_file, staged_file(spec["about_path"]) as metadata_file:
        backup_file.write(base64.b64decode(response["backup"]))
        metadata_file.write(json.dumps(metadata, indent=2, sort_keys=True).encode("utf-8") + b"\n")
        set_file_permissions(module, backup_file.path, module.params["mode"])
        set_file_permissions(module, metadata_file.path, "0644")
        # An older backup may still be at this path. Replace it only after the new one was tested.
        verify_backup_file(module.api, backup_file.path, response["about"]["sha256"], {**verification, "record": False})
        kept = _name_to_keep(secret, spec, response["about"]["key_ids"])
        if kept:
            keep_backup(spec["path"], kept, response["about"]["sha256"])
            module.warn(f"{spec['path']} may have a secret that the new backup lacks, so it is kept as {kept}")
        backup_file.commit()
        metadata_file.commit()

    # Record the backup only now, with its final path, so that the recorded file exists.
    verified = verify_backup_file(module.api, spec["path"], response["about"]["sha256"], {**verification, "record": record})
    return {**backup_view(spec, verified["sha256"], verified["current_key_id"], verified["key_ids"]), "kept_as": kept}


def verify_backup_file(api: SsodClient, path: str, sha256: str, request: t.Mapping[str, t.Any]) -> Fields:
    """Check that the bytes on the disk are those that were made, and let ssod decrypt them and compare the key ids."""
    content = read_file_if_exists(path)
    if content is None or sha256_hex(content) != sha256:
        raise SsodError(
            "backup-damaged",
            f"what was read back from {path} is not the backup that was made",
            "check the disk and the file system (`dmesg`), then run the task again; nothing has been recorded",
        )
    return api.post("secret", "backup", "verify", body={**request, "backup": base64.b64encode(content).decode("ascii")})


def _keyring_key_ids(secret: t.Mapping[str, t.Any]) -> set[str]:
    return {key["key_id"] for key in secret["keys"]}


def main() -> None:
    module = SsoModule(SPEC, returns="backup", mutually_exclusive=[BACKUP_CREDENTIAL_OPTIONS], required_one_of=[BACKUP_CREDENTIAL_OPTIONS])
    error = file_mode_error(module.params["mode"])
    if error:
        module.fail_json(msg=error)
    with module.reporting_errors():
        # Access the files as the caller too, because root would follow links that another user has put into the caller's directory.
        with impersonate_unix_user(module.params["caller"]):
            spec = desired_backup(module.params, platform.node())
            secret = module.api.get("secret")
            sha256 = sha256_hex(read_file_if_exists(spec["path"]))
            metadata = read_description(spec["path"])
            other = None if module.params["primary"] else read_other_backup(module.api, secret, spec["place"], sha256)
            reasons = reasons_for_backup(secret, spec, sha256, metadata, must_be_recorded=other is None)
            if sha256 is not None and not reasons:
                reasons = check_backup_passphrase(module, spec, sha256)
            plan = plan_backup(secret, spec, sha256, reasons)
            after = module.apply_plan(plan, lambda: {**plan.predicted, **make_backup(module, spec, secret, record=other != "intact")})
            before = diff_view({**metadata, "path": spec["path"], "sha256": sha256})
            diff = {"before": before, "after": diff_view({**spec, **after} if reasons else before)}
            if not plan.changed:
                plan = dataclasses.replace(plan, changed=set_file_permissions(module, spec["path"], module.params["mode"], diff))
        module.exit_with_diff(plan, diff["before"], diff["after"], result=after)


if __name__ == "__main__":
    main()
