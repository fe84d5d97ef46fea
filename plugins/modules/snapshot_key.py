#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the file with which ssod encrypts snapshots in step with the backup of the master secret."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: snapshot_key
short_description: "Internal: make, read or install the key for snapshots"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - The key file lets C(ssod) encrypt snapshots, but not open them. Whatever opens the backup of the master secret also opens the snapshots.
  - With O(backup), the module makes a key, unless the present one belongs to this backup. With O(content), it installs the key of another
    server. With neither, it returns the present key.
  - The module writes nothing on a server that has no use for the key, because its snapshots are off or it cannot become the master.
options:
  backup:
    description: The SHA-256 of the verified backup that has O(passphrase_file) or O(recipients). Empty in check mode if it is not made yet.
    type: str
  passphrase_file:
    description: A temporary file on the managed host with the passphrase of the backup. The module removes it when it has made a key.
    type: path
  recipients:
    description: The C(age) recipients of the backup.
    type: list
    elements: str
  content:
    description: RV(content) from another server.
    type: str
  wanted:
    description: Whether this server needs a key. By default, O(config) decides. Check mode needs this, because it has not written O(config).
    type: bool
  path:
    description: The key file. It gets the group of O(config).
    type: path
    default: /etc/ssod/snapshot-key.json
  config:
    description: The configuration of C(ssod).
    type: path
    default: /etc/ssod/ssod.toml
  ssoctl:
    description: The command C(ssoctl).
    type: path
    default: /opt/ssod/current/bin/ssoctl
attributes:
  check_mode:
    description: With C(check_mode), the task reports whether it would change something, and changes nothing.
    support: full
  diff_mode:
    description: In diff mode, the task shows to which backup the key belongs.
    support: full
"""

EXAMPLES = r"""
- name: Read the master's key for snapshots
  holdfast.sso.snapshot_key:
  no_log: true
  register: key
"""

RETURN = r"""
wanted:
  description: Whether this server needs a key.
  returned: success
  type: bool
backup:
  description: The SHA-256 of the backup to which the key belongs. V(none) if there is no key.
  returned: success
  type: str
content:
  description: The key file. It opens nothing, but keep it out of logs, because whoever has it can forge a snapshot.
  returned: without O(backup) and O(content)
  type: str
"""

import os
import shutil
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._backups.snapshot_key import (
    CONFIG_PATH,
    KEY_FILE_MODE,
    KEY_PATH,
    has_permissions,
    needs_key,
    parse_backup_label,
)
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists, staged_file

SPEC: dict[str, t.Any] = {
    "backup": {"type": "str"},
    "passphrase_file": {"type": "path", "no_log": False},
    "recipients": {"type": "list", "elements": "str"},
    "content": {"type": "str", "no_log": True},
    "wanted": {"type": "bool"},
    "path": {"type": "path", "default": KEY_PATH},
    "config": {"type": "path", "default": CONFIG_PATH},
    "ssoctl": {"type": "path", "default": "/opt/ssod/current/bin/ssoctl"},
}


def make_key(module: AnsibleModule) -> bytes:
    params = module.params
    output = os.path.join(module.tmpdir, "key.json")
    if os.path.isfile(params["path"]):
        shutil.copyfile(params["path"], output)  # ssoctl keeps its key pair if the passphrase is the same
    protection = [f"--recipient={each}" for each in params["recipients"] or ()] or [f"--passphrase-file={params['passphrase_file']}"]
    code, _unused, error = module.run_command([params["ssoctl"], "snapshot", "key", "--output", output, "--backup", params["backup"], *protection])
    if code != 0:
        module.fail_json(msg=f"no key for snapshots was made: {error.strip()}")
    # Once the key is there, the next run has no reason to come here. So an interrupted run must not leave the passphrase behind.
    if params["passphrase_file"]:
        os.unlink(params["passphrase_file"])
    return read_file_if_exists(output) or b""


def install_key(path: str, content: bytes, group: int) -> None:
    with staged_file(path) as file:
        file.write(content)
        os.chown(file.path, -1, group)
        os.chmod(file.path, KEY_FILE_MODE)
        file.commit()


def update_key(module: AnsibleModule) -> dict[str, t.Any]:
    params = module.params
    wanted = needs_key(read_file_if_exists(params["config"])) if params["wanted"] is None else params["wanted"]
    present = read_file_if_exists(params["path"])
    before = parse_backup_label(present)
    result = {"changed": False, "wanted": wanted, "backup": before}
    if params["backup"] is None and params["content"] is None:
        result["content"] = (present or b"").decode(errors="replace")
    if not wanted:
        return result
    content = present if params["content"] is None else params["content"].encode()
    is_outdated = params["backup"] is not None and params["backup"] != before
    group = os.stat(params["config"]).st_gid
    if not is_outdated and content == present and (present is None or has_permissions(params["path"], group)):
        return result
    if not module.check_mode:
        install_key(params["path"], make_key(module) if is_outdated else content or b"", group)
    after = params["backup"] if is_outdated else parse_backup_label(content)
    return {**result, "changed": True, "backup": after, "diff": {"before": {"backup": before}, "after": {"backup": after}}}


def main() -> None:
    module = AnsibleModule(
        argument_spec=SPEC,
        supports_check_mode=True,
        mutually_exclusive=[("backup", "content"), ("passphrase_file", "recipients")],
    )
    try:
        module.exit_json(**update_key(module))
    except SsodError as error:
        module.fail_json(msg=error.full_message())


if __name__ == "__main__":
    main()
