---
DOCUMENTATION:
  name: _backups_to_restore
  short_description: "Private: choose the backups that give a server the secrets that it lacks"
  version_added: 0.3.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Earlier backups in the list are preferred.
    - Only the roles of this collection use this filter. It can change in any release.
  options:
    _input:
      description: The backups, each with its C(key_ids).
      type: list
      elements: dict
      required: true
    needed:
      description: The key ids that the server must have.
      type: list
      elements: str
      required: true
    held:
      description: The key ids that it has.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ backups | holdfast.sso._backups_to_restore(needed, held) }}"

RETURN:
  _value:
    description:
      - The backups to restore, in this order.
    type: list
    elements: dict
