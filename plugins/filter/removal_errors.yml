---
DOCUMENTATION:
  name: removal_errors
  short_description: "Internal: list the reasons against the removal of a server"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Compares what the operator asks for with the inventory and with what the servers say. Each reason includes a solution.
  options:
    _input:
      description: The server that is to be removed.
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
    rotate:
      description: Whether to rotate the master secret after the removal, as the operator wrote it.
      type: raw
      default: ""
    is_gone:
      description: Whether the operator says that the host is lost for good.
      type: bool
      default: false
    leaving:
      description: The plan by which the server leaves its cluster, if Holdfast manages that cluster.
      type: dict
      version_added: 0.4.0

EXAMPLES: |
  - name: Refuse the removal, with every reason
    ansible.builtin.assert:
      that: _errors | length == 0
      fail_msg: "{{ _errors }}"
    vars:
      _errors: "{{ 's1' | holdfast.sso.removal_errors(groups=groups, looks=looks, rotate='yes') }}"

RETURN:
  _value:
    description: One sentence for each reason.
    type: list
    elements: str
