#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Documents the action of the same name."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: delivery
short_description: Keep a file or a systemd credential current with values from Holdfast
version_added: 0.4.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Ansible renders the Jinja of the template, and the host fills in the values. It keeps the file current from then on, and reloads or
    restarts your unit. No value passes through the control node.
  - The task ends when the file is there. After a change, it also waits for up to two minutes until a running unit has worked with it.
    It fails if a unit that worked before the task does not work then.
  - It leaves all other deliveries of the host alone. If a new or changed delivery fails, the host gets its earlier one back.
  - The host must be a client or an SSO server, and a user of the application. The task needs root. It needs neither the key of the CA nor the
    lock of the environment.
options:
  template:
    description: A Jinja template on the control node, with placeholders such as C(@sso(billing/db/password)).
      It is found like that of M(ansible.builtin.template).
    type: str
  dest:
    description: The full path of the file that the template becomes.
    type: str
  owner:
    description: The owner of the file. By default root. If the file exists and others can read it, name its permissions.
    type: str
  group:
    description: The group of the file. By default the primary group of its owner.
    type: str
  mode:
    description: The permissions of the file, in quotes. By default C("0600").
    type: str
  validate:
    description: A command that must accept the new file before it replaces the old one. C(%s) is the path of a copy.
    type: str
  check:
    description: A command, such as C(nginx -t), that runs before and after the files are replaced. If it stops passing, the old files return.
    type: str
  credential:
    description: Instead of a template, the name of a systemd credential.
    type: str
  value:
    description: The content of the credential, as C(APPLICATION/CONFIGURATION/FIELD). Add C(|base64decode) for a binary one.
    type: str
  unit:
    description: The unit that loads the credential.
    type: str
  reload:
    description: A unit to reload after a change of the file.
    type: str
  restart:
    description: A unit to restart after a change.
    type: str
  spread:
    description: Each host waits a random part of this time before the reload or restart. By default C(30s) for a restart, and C(0s) for a reload.
    type: str
  settle:
    description: How long the unit must work after the reload or restart. By default C(15s).
    type: str
  revert:
    description: Whether the old files return if the unit fails with the new ones. By default true.
    type: bool
  deliveries:
    description: Instead of the options above, a list of entries with the same keys. They are checked and installed together.
    type: list
    elements: dict
  state:
    description:
      - V(absent) removes the delivery. A file stays, and a credential is removed.
      - It needs only O(dest), or O(credential) and O(unit).
    type: str
    choices: [present, absent]
    default: present
extends_documentation_fragment:
  - holdfast.sso._attributes
attributes:
  check_mode:
    details:
      - A missing owner, unit, program or right only causes a warning, because an earlier task may add it.
  diff_mode:
    description: Shows the settings and the template with its placeholders, and no value.
    support: full
seealso:
  - module: holdfast.sso.application
"""

EXAMPLES = r"""
- name: The billing service has its configuration
  holdfast.sso.delivery:
    template: app.conf.j2
    dest: /etc/billing/app.conf
    owner: billing
    restart: billing.service
  become: true

- name: A certificate and its key change together
  holdfast.sso.delivery:
    deliveries:
      - {template: site.pem.j2, dest: /etc/billing/site.pem, restart: billing.service}
      - {template: site.key.j2, dest: /etc/billing/site.key, restart: billing.service}
  become: true

- name: The unit no longer gets its credential
  holdfast.sso.delivery:
    credential: db-password
    unit: billing.service
    state: absent
  become: true
"""

RETURN = r"""
removed:
  description: The names of the deliveries that the task has removed.
  returned: success
  type: list
  elements: str
"""
