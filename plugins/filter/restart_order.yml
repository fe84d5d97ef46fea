---
DOCUMENTATION:
  name: restart_order
  short_description: "Internal: list the servers that need a restart, in order"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Lists the servers that run another version or configuration than the one on their disks. Standbys come first, and the master last.
  options:
    _input:
      description: The hosts of the run.
      type: list
      elements: str
      required: true
    hostvars:
      description: The variables of the hosts, with the results of the tasks of the role.
      type: dict
      required: true
    written:
      description: For check mode, names of registered results. Each says whether a run would change a file that a server reads at its start.
      type: list
      elements: str
      default: []

EXAMPLES: |
  - name: Show which server is restarted first
    ansible.builtin.debug:
      msg: "{{ ansible_play_batch | holdfast.sso.restart_order(hostvars) | first }}"

RETURN:
  _value:
    description: The names of the servers.
    type: list
    elements: str
