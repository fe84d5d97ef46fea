---
DOCUMENTATION:
  name: server_steps
  short_description: "Internal: join the plans of all servers into one list of task files"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Every host must include the same list, or Ansible would change the order of the files.
  positional: hostvars, variable
  options:
    _input:
      description: The hosts of the play.
      type: list
      elements: str
      required: true
    hostvars:
      description: The variables of the hosts.
      type: dict
      required: true
    variable:
      description: The variable with the plan of each host.
      type: str
      required: true
    has_signer:
      description: Whether a server may have the keyring. If not, no step looks for one.
      type: bool
    order:
      description: All steps, in their order. By default, the steps come as the plans name them.
      type: list
      elements: str
      version_added: 0.3.0

EXAMPLES: |
  - name: Show the steps
    ansible.builtin.debug:
      msg: "{{ ansible_play_batch | holdfast.sso.server_steps(hostvars, '_sso_plan') }}"

RETURN:
  _value:
    description: The steps in their order, each with its C(file) and its C(hosts).
    type: list
    elements: dict
