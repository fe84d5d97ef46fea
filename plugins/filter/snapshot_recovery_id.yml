---
DOCUMENTATION:
  name: snapshot_recovery_id
  short_description: "Internal: name the directory into which a recovery unpacks its snapshot"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - The name depends on the content of a file on the control node, and on the name of a place.
  options:
    _input:
      description: The C(sso_recover_snapshot).
      type: str
      required: true

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ 'offsite:bucket' | holdfast.sso.snapshot_recovery_id }}"

RETURN:
  _value:
    description: The name of the directory.
    type: str
