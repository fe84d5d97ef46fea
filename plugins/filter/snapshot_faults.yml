---
DOCUMENTATION:
  name: snapshot_faults
  short_description: "Internal: say why a snapshot is refused"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Also offers the snapshot before it, as an argument of C(ansible-playbook).
  options:
    _input:
      description: The snapshot or its place.
      type: str
      required: true
    variable:
      description: The variable that the offered argument sets.
      type: str
      required: true
    fetch:
      description: The registered result of C(ssoctl snapshot fetch --json).
      type: dict
      required: true
    proof:
      description: What the scratch place has answered.
      type: dict
      required: true
    choice:
      description: The result of P(holdfast.sso.snapshot_choice#filter), in a drill.
      type: dict

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ 'offsite:bucket' | holdfast.sso.snapshot_faults('sso_recover_snapshot', fetch, proof) }}"

RETURN:
  _value:
    description: Lines for people. Empty if the snapshot has opened.
    type: list
    elements: str
