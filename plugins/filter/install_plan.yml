---
DOCUMENTATION:
  name: install_plan
  short_description: "Internal: decide what a host needs before ssod can be configured"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Compares the accounts, directories and builds on a host with the wanted ones.
  options:
    _input:
      description: The result of M(holdfast.sso.host_state).
      type: dict
      required: true
    wheelhouses:
      description: The result of M(holdfast.sso.wheelhouse).
      type: dict
      required: true
    user:
      description: The user of C(ssod).
      type: str
      required: true
    operator:
      description: The C(sso_operator).
      type: str
      required: true
    administrators:
      description: The group that the operator must be in.
      type: str
      required: true
    directories:
      description: The wanted directories, each with C(dest), C(mode), C(owner) and C(group).
      type: list
      elements: dict
    check_mode:
      description: Whether this is a run in check mode.
      type: bool
    is_scratch:
      description: Whether only a temporary build is wanted.
      type: bool
    starts_unchecked:
      description: Whether a new server starts without the check of rights.
      type: bool
    manages_firewall:
      description: Whether C(sso_firewalld_zone) is set.
      type: bool
    manages_selinux:
      description: The C(sso_manage_selinux).
      type: bool

EXAMPLES: |
  - name: Show what must be installed
    ansible.builtin.debug:
      msg: "{{ state | holdfast.sso.install_plan(wheelhouses=built.wheelhouses, user='ssod', operator='root', administrators='sso-admins') }}"

RETURN:
  _value:
    description: The C(steps), the C(directories) to make, the C(wheels), and what the host has now.
    type: dict
