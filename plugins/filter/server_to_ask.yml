---
DOCUMENTATION:
  name: server_to_ask
  short_description: "Internal: choose the server that is asked about the master"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Prefers the master, then a server that reaches the SSO database, then any server that answers.
  options:
    _input:
      description: For each server, what M(holdfast.sso.server_info) returned there.
      type: dict
      required: true

EXAMPLES: |
  - name: Show which server would be asked
    ansible.builtin.debug:
      msg: "{{ {'m1': state_of_m1, 'm2': state_of_m2} | holdfast.sso.server_to_ask }}"

RETURN:
  _value:
    description: The name of the server. Empty if none answers.
    type: str
