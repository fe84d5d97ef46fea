---
DOCUMENTATION:
  name: _snapshot_to_restore
  short_description: "Private: choose the snapshot for restore_database.yml"
  version_added: 0.3.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Chooses the newest snapshot of all hosts and places, or the wanted one. It never chooses an older one by itself.
    - Only the roles of this collection use this filter. It can change in any release.
  options:
    _input:
      description: For each host, the answer of C(ssoctl snapshot find).
      type: dict
      required: true
    wanted:
      description: The C(sso_snapshot).
      type: str
      required: true
    plan:
      description: The result of the filter C(_restore_plan).
      type: dict
      required: true

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ found | holdfast.sso._snapshot_to_restore('', plan) }}"

RETURN:
  _value:
    description:
      - C(errors) say why there is no snapshot to use. If there is one, the other members are missing.
      - C(copies) are the files to try, each with its C(host), C(path) and C(label). C(previous) names the snapshot before this one.
      - C(warnings) name the places that cannot be read.
    type: dict
