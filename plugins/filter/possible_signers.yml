---
DOCUMENTATION:
  name: possible_signers
  short_description: "Internal: list the servers that may have the keyring"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Leaves out new hosts, and hosts that did not answer. Servers that had the keyring at the start of the run come first.
  options:
    _input:
      description: The servers of the inventory.
      type: list
      elements: str
      required: true
    hostvars:
      description: The variables of the hosts, with the results of the tasks of the role C(server).
      type: dict
      required: true

EXAMPLES: |
  - name: Show whom to ask
    ansible.builtin.debug:
      msg: "{{ groups['sso_servers'] | holdfast.sso.possible_signers(hostvars) }}"

RETURN:
  _value:
    description: The names of the servers.
    type: list
    elements: str
