---
DOCUMENTATION:
  name: secret_backups
  short_description: "Internal: list backups of the master secret"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Reads what M(holdfast.sso.master_secret_backup) has written beside each backup. The newest backup comes last.
  options:
    _input:
      description: The paths of the files C(FILE.about.json).
      type: list
      elements: str
      required: true
    contents:
      description: The content of each of these files, in the same order.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Show the newest backup
    ansible.builtin.debug:
      msg: "{{ (paths | holdfast.sso.secret_backups(query('ansible.builtin.file', *paths)) | last).path }}"
    vars:
      paths: "{{ query('ansible.builtin.fileglob', '/backup/*.about.json') }}"

RETURN:
  _value:
    description: For each backup its C(path), C(made_at), C(sha256), C(protection) and C(key_ids).
    type: list
    elements: dict
