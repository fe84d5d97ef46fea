---
DOCUMENTATION:
  name: rights_plan
  short_description: "Internal: plan the adoption of rights"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Rights are adopted once, when all servers run a version that signs them. Another adoption needs O(adopt).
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
    adopt:
      description: Whether the operator has asked for an adoption.
      type: bool
      default: false
    predict:
      description: Whether the run is in check mode.
      type: bool
      default: false

EXAMPLES: |
  - name: Show the plan
    ansible.builtin.debug:
      msg: "{{ groups['sso_servers'] | holdfast.sso.rights_plan(hostvars) }}"

RETURN:
  _value:
    description:
      - C(obstacle) says why nothing can be done now, or is empty. C(would_change) is true if check mode is the only obstacle.
      - C(signer) is the server to ask. C(adopts) says whether it signs the rows that fail, or only lists them.
      - C(switches_on) says whether a server of the run does not check rights yet.
    type: dict
