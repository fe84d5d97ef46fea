---
DOCUMENTATION:
  name: _new_environment_warnings
  short_description: "Private: warn of a new environment beside the backups of an old one"
  version_added: 0.3.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Warns if no host has an environment, and this control node has a backup of a master secret.
    - Only the roles of this collection use this filter. It can change in any release.
  options:
    _input:
      description: The groups of the inventory.
      type: dict
      required: true
    parts:
      description: As in P(holdfast.sso.environment_errors#filter).
      type: dict
      required: true
    backup_dir:
      description: The C(sso_backup_dir).
      type: str
      default: ""

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ groups | holdfast.sso._new_environment_warnings(parts=parts, backup_dir=sso_backup_dir) }}"

RETURN:
  _value:
    description:
      - The warnings.
    type: list
    elements: str
