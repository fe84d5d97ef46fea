#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Proves that a backup could give a server its whole keyring again. It changes nothing."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: _backup_check
short_description: "Private: check that a backup has every master secret that a server needs"
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Fails unless the backup opens, fits the SSO database, and has the secrets that the server has in its memory or in its ledger.
  - Unlike a restore in check mode, this also works on a plain server.
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._ssod.attributes
options:
  path:
    description: The backup file on the managed host.
    type: path
    required: true
  passphrase_file:
    description: As for M(holdfast.sso.master_secret_restore).
    type: path
  passphrase:
    description: As for M(holdfast.sso.master_secret_restore).
    type: str
  identity_file:
    description: As for M(holdfast.sso.master_secret_restore).
    type: path
  share_files:
    description: As for M(holdfast.sso.master_secret_restore).
    type: list
    elements: path
"""

EXAMPLES = r"""
- name: Check the backup before ssod is restarted
  holdfast.sso._backup_check:
    path: /run/backup.age
    passphrase_file: /run/passphrase
"""

RETURN = r"""
key_ids:
  description: Every key id in the backup.
  returned: success
  type: list
  elements: str
"""

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._backups.request import BACKUP_RULES, BACKUP_SPEC, send_backup
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.environment import LEDGER, find_successors
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import read_file


def find_gaps(comparison: t.Mapping[str, t.Any], secret: t.Mapping[str, t.Any], ledger: bytes) -> list[str]:
    """Return the reasons why the backup could not give this server its whole keyring.

    After a rollback, the server knows of secrets that the database lacks. The next secret of a rotation has encrypted nothing yet.
    """
    unused = {key["key_id"] for key in secret["keys"] if key["state"] == "next"}
    needed = {*(set(secret["held_key_ids"]) - unused), *find_successors(ledger, secret["current_key_id"])}
    missing = sorted(needed - {*comparison["key_ids"], *(secret.get("pruned_key_ids") or ())})
    return comparison["reasons"] or [f"this server has used key id {each}, which is not in the backup" for each in missing]


def main() -> None:
    module = SsoModule(BACKUP_SPEC, **BACKUP_RULES)
    with module.reporting_errors():
        comparison = send_backup(module, "backup", "compare")
        gaps = find_gaps(comparison, module.api.get("secret"), read_file(LEDGER))
        if gaps:
            next_step = "use the newest backup of this environment. If there is none, see docs/runbooks/sealed-copy-missing.md"
            raise SsodError("backup-too-old", "the backup does not have the whole keyring", next_step, gaps)
        module.exit_unchanged(key_ids=comparison["key_ids"])


if __name__ == "__main__":
    main()
