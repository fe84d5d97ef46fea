#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name, which runs on the control node."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: control_node
short_description: "Internal: refuse a control node that lacks the files of an environment"
version_added: 0.1.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Compares the CAs that the hosts trust with the CA on this control node. The task fails if a host belongs to another environment, or if
    this control node lacks a file that the environment needs.
  - It also fails if the folder is older than the hosts (docs/operations/control-node.md), unless O(playbook) is for an incident.
  - The role P(holdfast.sso.pki#role) uses this module. The module evaluates the files that the role's task file C(tasks/control_node.yml)
    has found on the hosts.
  - In a job of AWX or of a CI system, the task also fails if the run would write a key, a passphrase or a backup that does not outlast the job.
  - The task then takes the environment's lock, as C(_environment_lock) does.
options:
  environment:
    description: The environment's name.
    type: str
    required: true
  control_dir:
    description: Directory on the control node with the environment's files. A relative path begins at the directory in which the playbook was started.
    type: path
    required: true
  pki_dir:
    description: The CA's directory on the control node. A relative path begins at the directory in which the playbook was started.
    type: path
    required: true
  make_ca:
    description: If nothing is refused, make this CA unless it exists, as M(holdfast.sso.ca) does.
    type: dict
    version_added: 0.2.0
    suboptions:
      name:
        description: The name of the CA's files.
        type: str
        default: ca
      days:
        description: For how many days the CA is valid.
        type: int
        required: true
      replace_expired:
        description: Whether a CA that has expired is replaced.
        type: bool
        default: false
  authorities:
    description: The CAs that are trusted now, by the names of their files.
    type: list
    elements: str
    default: [ca]
  hosts:
    description: Hosts of this play. Each has the registered variable C(__sso_found).
    type: list
    elements: str
    required: true
  left_out:
    description: What was found on hosts that are not in this play.
    type: list
    elements: dict
    default: []
  watching:
    description: Hosts that monitor the environment but are not part of it.
    type: list
    elements: str
    default: []
  first:
    description: Hosts on which a new environment starts, with its database or its first master.
    type: list
    elements: str
    default: []
  known:
    description: Fingerprints of other CAs that hosts may still trust, and that may be replaced.
    type: list
    elements: str
    default: []
  passphrase_file:
    description: The file with the passphrase of backups. A relative path begins at the directory in which the playbook was started.
    type: path
  needs_keys:
    description: Whether the private keys of O(authorities) are needed.
    type: bool
    default: true
  needs_passphrase:
    description: Whether O(passphrase_file) is needed.
    type: bool
    default: false
  is_new:
    description: Whether the environment is new. With V(false), the task fails if a host does not answer and may belong to an environment.
    type: bool
    default: false
  uses_ca:
    description: Whether the environment has a CA of its own. With V(false), the task does not compare CAs.
    type: bool
    default: true
    version_added: 0.2.0
  backup_dir:
    description: The directory for backups on the control node.
    type: path
    version_added: 0.2.0
  makes_backup:
    description: Whether the run makes a passphrase and a backup if there are none.
    type: bool
    default: false
    version_added: 0.2.0
  always_writes:
    description: What the run writes even if the files are complete. V(ca) is in O(pki_dir), and V(backup) is in O(backup_dir).
    type: list
    elements: str
    choices: [ca, backup]
    default: []
    version_added: 0.2.0
  issuer:
    description: The CA that issues now, by the name of its files.
    type: str
    default: ca
    version_added: 0.5.0
  playbook:
    description: The name of the playbook. With V(status), the task only returns RV(notes).
    type: str
    default: control_node
    version_added: 0.5.0
  earlier:
    description: The result of this task in a playbook that imports this one.
    type: dict
    default: {}
    version_added: 0.5.0
  is_compared:
    description: Whether this run has compared the folder with the hosts already.
    type: bool
    default: false
    version_added: 0.5.0
  removed_host:
    description: A host that this run removes. Its files do not count in the comparison.
    type: str
    version_added: 0.5.0
  may_replace_passphrase:
    description: The C(sso_backup_new_passphrase).
    type: bool
    default: false
    version_added: 0.5.0
  recipients:
    description: The C(sso_backup_recipients).
    type: list
    elements: str
    default: []
    version_added: 0.5.0
  shares:
    description: The C(sso_backup_shares).
    type: dict
    default: {}
    version_added: 0.5.0
  reused:
    description: The C(sso_backup_reuse_retired).
    type: list
    elements: str
    default: []
    version_added: 0.5.0
extends_documentation_fragment:
  - holdfast.sso._control_node
  - holdfast.sso._attributes
seealso:
  - module: holdfast.sso.ca
"""

EXAMPLES = r"""
- name: Stop if the environment's files are missing
  holdfast.sso.control_node:
    environment: production
    control_dir: /home/admin/.config/holdfast/production
    pki_dir: /home/admin/.config/holdfast/production/pki
    hosts: "{{ ansible_play_hosts_all }}"
  run_once: true
"""

RETURN = r"""
known:
  description: SHA-256 fingerprints of the CAs that this control node may replace on hosts.
  returned: success, unless a CA was made
  type: list
  elements: str
playbook:
  description: O(playbook), or the incident of which it is a step.
  returned: success, without O(make_ca)
  type: str
  version_added: 0.5.0
notes:
  description: In what the folder is old, and which steps the run skips.
  returned: success, without O(make_ca)
  type: list
  elements: str
  version_added: 0.5.0
listing:
  description: The folder's files at the start of the run.
  returned: success, without O(make_ca)
  type: dict
  version_added: 0.5.0
newer_cas:
  description: If the folder's CA is old, the CAs that all hosts trust, as PEM. Otherwise V(none).
  returned: success, without O(make_ca)
  type: str
  version_added: 0.5.0
newer_crl:
  description: If the folder's CA or its list of revoked certificates is old, the list of the hosts. Otherwise empty.
  returned: success, without O(make_ca)
  type: str
  version_added: 0.5.0
history:
  description: The history of the backups, as far as the folder and the hosts know it.
  returned: success, without O(make_ca)
  type: str
  version_added: 0.5.0
history_holders:
  description: The servers that have RV(history).
  returned: success, without O(make_ca)
  type: list
  elements: str
  version_added: 0.5.0
"""
