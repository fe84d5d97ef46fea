---
DOCUMENTATION:
  name: fence_device
  author: Holdfast maintainers (!UNKNOWN)
  version_added: 0.1.0
  short_description: "Internal: complete the parameters of a member's fence device"
  description:
    - Adds the member and timeouts if the parameters do not contain them.
    - The role P(holdfast.sso.cluster#role) uses it.
  positional: member
  options:
    _input:
      description: The fence agent's parameters, as in O(holdfast.sso.cluster#role:main:sso_fence_parameters).
      type: dict
      required: true
    member:
      description: Name of the member.
      type: str
      required: true

EXAMPLES: |
  attributes: "{{ sso_fence_parameters | holdfast.sso.fence_device('c1') }}"

RETURN:
  _value:
    description: The instance attributes of the fence device.
    type: dict
