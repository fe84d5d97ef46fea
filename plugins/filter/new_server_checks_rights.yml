---
DOCUMENTATION:
  name: new_server_checks_rights
  short_description: "Internal: whether a new server checks rights from its first start"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - It does, unless other servers show that their environment has never checked rights.
  options:
    _input:
      description: What M(holdfast.sso.server_info) returned for other servers.
      type: list
      elements: dict
      required: true
    servers:
      description: The servers of the inventory.
      type: list
      elements: str
      required: true
    hostvars:
      description: The variables of the hosts, with the results of the tasks of the role C(server).
      type: dict
      required: true

EXAMPLES: |
  - name: Show the decision
    ansible.builtin.debug:
      msg: "{{ answers | holdfast.sso.new_server_checks_rights(groups['sso_servers'], hostvars) }}"

RETURN:
  _value:
    description: Whether it checks rights.
    type: bool
