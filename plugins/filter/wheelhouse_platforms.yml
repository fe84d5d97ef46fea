---
DOCUMENTATION:
  name: wheelhouse_platforms
  short_description: "Internal: list the platforms that need a wheelhouse"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Names each combination of Python and architecture once.
  options:
    _input:
      description: The C(host.platform) of M(holdfast.sso.host_state), for each host.
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Show this host's platform
    ansible.builtin.debug:
      msg: "{{ [state.host.platform] | holdfast.sso.wheelhouse_platforms }}"

RETURN:
  _value:
    description: The platforms, such as V(3.13 x86_64).
    type: list
    elements: str
