---
DOCUMENTATION:
  name: can_sign
  short_description: "Internal: whether a server can sign rights"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - A server can sign if its version does so, if it has the keyring, and if it reaches the SSO database.
  options:
    _input:
      description: What M(holdfast.sso.server_info) returned, also if it failed.
      type: dict
      required: true

EXAMPLES: |
  - name: Show whether the server can sign
    ansible.builtin.debug:
      msg: "{{ result | holdfast.sso.can_sign }}"

RETURN:
  _value:
    description: Whether it can.
    type: bool
