#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: master_plan
short_description: "Internal: decide what the role master must do"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Runs M(holdfast.sso.master_state_info) on the host, and looks for the recorded backup on the control node.
  - If the role must not continue, the task fails and lists the reasons.
options:
  purpose:
    description: The playbook's purpose. Only V(site) continues if the master does not answer.
    type: str
    choices: [site, backup, rotate, passphrase]
    required: true
  environment:
    description: The C(sso_environment).
    type: str
    required: true
  first_master:
    description: The server that becomes the master of a new environment.
    type: str
    required: true
  is_cluster:
    description: Whether a cluster chooses the master.
    type: bool
    default: false
  must_be_master:
    description: Whether to refuse if this host is not the master.
    type: bool
    default: false
  predicted_snapshots:
    description: Whether this server would make snapshots. Check mode needs this, because it has not written the server's configuration.
    type: bool
  backup_dir:
    description: The full path of C(sso_backup_dir).
    type: path
    required: true
  passphrase_file:
    description: The full path of C(sso_backup_passphrase_file).
    type: path
    required: true
  may_replace_passphrase:
    description: The C(sso_backup_new_passphrase).
    type: bool
    default: false
  recipients:
    description: The C(sso_backup_recipients).
    type: list
    elements: str
    default: []
  shares:
    description: The C(sso_backup_shares).
    type: dict
    default: {}
  reused:
    description: The C(sso_backup_reuse_retired).
    type: list
    elements: str
    default: []
    version_added: 0.5.0
  has_new_passphrase:
    description: Whether this run of C(change_passphrase.yml) has written the passphrase. Otherwise, the passphrase must open the newest backup.
    type: bool
    default: false
    version_added: 0.6.0
  backup_on_host:
    description: The path of the backup on the master.
    type: str
    default: ""
    version_added: 0.5.0
  control_node:
    description: The result of the action C(_control_node) in the first play of this run.
    type: dict
    default: {}
    version_added: 0.5.0
  caller:
    description: The Unix user who asks C(ssod).
    type: str
extends_documentation_fragment:
  - holdfast.sso._attributes.info
"""

EXAMPLES = r"""
- name: Read the state of the master, and decide what to do
  holdfast.sso.master_plan:
    purpose: backup
    environment: production
    first_master: m1
    backup_dir: /home/admin/.config/holdfast/production/backup
    passphrase_file: /home/admin/.config/holdfast/production/backup/passphrase
  register: plan
"""

RETURN = r"""
master:
  description: The master. V(none) if there is none yet.
  returned: success
  type: str
epoch:
  description: A number that rises with each change of the master.
  returned: success
  type: int
is_available:
  description: Whether there is a master that has not failed in this run.
  returned: success
  type: bool
needs_setup:
  description: Whether the master or its secret is missing, or another server was asked. Then ask the master again before you use the backup.
  returned: success
  type: bool
needs_secret:
  description: Whether the master secret must be generated.
  returned: success
  type: bool
needs_backup:
  description: Whether the control node lacks the verified backup, or the key for snapshots does not belong to it.
  returned: success
  type: bool
needs_shares:
  description: Whether the shares for these holders must be made.
  returned: success
  type: bool
needs_snapshot_key_copies:
  description: Whether a standby may lack the master's key for snapshots, or the master's own copy has wrong permissions.
  returned: success
  type: bool
recipients:
  description: The age recipients of backups. Empty if backups have a passphrase.
  returned: success
  type: list
  elements: str
kept_backup:
  description: The verified backup on the control node. V(none) if it is not there.
  returned: success
  type: str
standbys:
  description: The standbys that can get the key for snapshots in this run.
  returned: success
  type: list
  elements: str
all_standbys:
  description: All enrolled standbys.
  returned: success
  type: list
  elements: str
  version_added: 0.5.0
history:
  description: The history of the backups, as the servers should have it. Empty if the master was not asked.
  returned: success
  type: str
  version_added: 0.5.0
history_keepers:
  description: The servers of this run that keep the history.
  returned: success
  type: list
  elements: str
  version_added: 0.5.0
history_takers:
  description: Those of RV(history_keepers) that lack RV(history).
  returned: success
  type: list
  elements: str
  version_added: 0.5.0
is_new_period:
  description: Whether a new backup gets another passphrase or other recipients than the last one.
  returned: success
  type: bool
  version_added: 0.5.0
lacks_newest_backup:
  description: Whether the control node has no backup with the present passphrase or recipients of the hosts.
  returned: success
  type: bool
  version_added: 0.5.0
notes:
  description: Why an incident must make no backup from this folder. Empty if it may.
  returned: success
  type: list
  elements: str
  version_added: 0.5.0
"""
