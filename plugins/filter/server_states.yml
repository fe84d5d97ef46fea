---
DOCUMENTATION:
  name: server_states
  short_description: "Internal: summarize the states of all servers"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Lists which servers answer, and which of them encrypt and decrypt. One call of this filter replaces several loops in Jinja, which take
      seconds with hundreds of servers.
  options:
    _input:
      description: What M(holdfast.sso.server_info) returned with O(holdfast.sso.server_info#module:everywhere=true). It may be V({}).
      type: dict
      required: true
    proof:
      description: A later result of the module, with O(holdfast.sso.server_info#module:selftest=true). It replaces the input.
      type: dict

EXAMPLES: |
  - name: List the servers that do not answer
    ansible.builtin.debug:
      msg: "{{ (result | holdfast.sso.server_states).silent }}"

RETURN:
  _value:
    description: The states, and the names of the servers by state.
    type: dict
    contains:
      servers:
        description: One entry for each enrolled server, as the module returned it.
        type: list
        elements: dict
      answering:
        description: Servers that answer.
        type: list
        elements: str
      silent:
        description: Servers that do not answer.
        type: list
        elements: str
      proved:
        description: Servers that encrypted and decrypted a value.
        type: list
        elements: str
      unproved:
        description: Servers that answer, but could not encrypt and decrypt a value. Each with the reason.
        type: list
        elements: str
