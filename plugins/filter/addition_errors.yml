---
DOCUMENTATION:
  name: addition_errors
  short_description: "Internal: list the reasons against the addition of a server"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Compares the new server with the inventory and with what the servers say. Each reason includes a solution.
  options:
    _input:
      description: The server that is to be added.
      type: str
      required: true
    groups:
      description: The groups of the inventory, each with its hosts.
      type: dict
      required: true
    looks:
      description: For each host of the run, what M(holdfast.sso.server_info) returned, also if it failed.
      type: dict
      required: true

EXAMPLES: |
  - name: Refuse the addition, with every reason
    ansible.builtin.assert:
      that: _errors | length == 0
      fail_msg: "{{ _errors }}"
    vars:
      _errors: "{{ 's1' | holdfast.sso.addition_errors(groups=groups, looks=looks) }}"

RETURN:
  _value:
    description: One sentence for each reason.
    type: list
    elements: str
