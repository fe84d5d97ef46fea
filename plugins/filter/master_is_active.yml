---
DOCUMENTATION:
  name: master_is_active
  short_description: "Internal: say whether the master of an environment is active"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - A master is active if it confirmed its role in the SSO database in the last 6 seconds.
  options:
    _input:
      description: The C(environment) that M(holdfast.sso.server_info) returned. It may be V(none).
      type: dict
      required: true

EXAMPLES: |
  - name: Wait until a master is active
    holdfast.sso.server_info:
    register: result
    until: result.environment | default(none) | holdfast.sso.master_is_active
    retries: 10
    delay: 1

RETURN:
  _value:
    description: Whether the master is active.
    type: bool
