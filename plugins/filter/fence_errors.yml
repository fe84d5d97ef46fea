---
DOCUMENTATION:
  name: fence_errors
  author: Holdfast maintainers (!UNKNOWN)
  version_added: 0.1.0
  short_description: "Internal: list the fence devices that cannot fence their members"
  description:
    - Finds devices that are for other members, and members that share a machine.
    - The role P(holdfast.sso.cluster#role) uses it.
  options:
    _input:
      description: The agent and its parameters for each member.
      type: dict
      required: true

EXAMPLES: |
  errors: "{{ {'c1': ['fence_redfish', parameters]} | holdfast.sso.fence_errors }}"

RETURN:
  _value:
    description: A reason for each device that cannot fence its member.
    type: list
    elements: str
