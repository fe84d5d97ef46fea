---
DOCUMENTATION:
  name: certificate_name_errors
  short_description: "Internal: check that names of hosts can be in a certificate"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - A name must be a DNS name of at most 64 characters.
  options:
    _input:
      description: The names of hosts in the inventory.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Check the names of this play
    ansible.builtin.debug:
      msg: "{{ ansible_play_hosts | holdfast.sso.certificate_name_errors }}"

RETURN:
  _value:
    description: One sentence with all names that do not fit, or nothing.
    type: list
    elements: str
