---
DOCUMENTATION:
  name: fence_status_input
  author: Holdfast maintainers (!UNKNOWN)
  version_added: 0.1.0
  short_description: "Internal: write the input with which a fence agent reports a member's state"
  description:
    - The agent gets the same input as from Pacemaker, including the effect of C(pcmk_host_map) and C(pcmk_host_argument).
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
  stdin: "{{ sso_fence_parameters | holdfast.sso.fence_status_input('c1') }}"

RETURN:
  _value:
    description: Text for the agent's standard input.
    type: str
