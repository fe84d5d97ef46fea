---
DOCUMENTATION:
  name: dump_needs_adoption
  short_description: "Internal: whether a recovery adopts the rights in a dump"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - The C(manifest.json) beside the dump decides. If it does not say, only a dump without signatures is adopted.
  options:
    _input:
      description: The path of the dump on the control node.
      type: str
      required: true
    sha256:
      description: The checksum of the dump.
      type: str
      required: true
    has_signatures:
      description: Whether the dump has signed rows.
      type: bool
      required: true

EXAMPLES: |
  - name: Show the decision
    ansible.builtin.debug:
      msg: "{{ path | holdfast.sso.dump_needs_adoption(checksum, false) }}"

RETURN:
  _value:
    description: Whether its rights are adopted.
    type: bool
