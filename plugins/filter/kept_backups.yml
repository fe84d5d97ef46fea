---
DOCUMENTATION:
  name: kept_backups
  short_description: "Internal: list the backups on the control node that contain a master secret"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Reads the description beside each backup. A backup whose description is missing or damaged is not listed.
  positional: key_id
  options:
    _input:
      description: The directory for backups on the control node. It need not exist.
      type: path
      required: true
    key_id:
      description: The key id of the secret.
      type: str
      required: true

EXAMPLES: |
  - name: Show the newest backup of the current secret
    ansible.builtin.debug:
      msg: "{{ (sso_backup_dir | holdfast.sso.kept_backups(state.environment.current_key_id) | last).path }}"

RETURN:
  _value:
    description: The backups, the newest last. Each has its C(path), C(made_at), C(sha256), C(protection) and C(recipients).
    type: list
    elements: dict
