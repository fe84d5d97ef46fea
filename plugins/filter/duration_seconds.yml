---
DOCUMENTATION:
  name: duration_seconds
  short_description: "Internal: convert a time such as 8h to seconds"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Fails if the input is no whole number with an optional unit.
  options:
    _input:
      description: A number, followed by nothing or by V(s), V(m), V(h) or V(d).
      type: str
      required: true

EXAMPLES: |
  - name: Show the seconds of a working day
    ansible.builtin.debug:
      msg: "{{ '8h' | holdfast.sso.duration_seconds }}"

RETURN:
  _value:
    description: The seconds.
    type: int
