---
DOCUMENTATION:
  name: platform_warnings
  short_description: "Internal: list what may fail on a hardened SSO server"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Warns of SELinux, of FIPS mode and of fapolicyd.
  positional: name, has_selinux_choice
  options:
    _input:
      description: The C(host.platform) of M(holdfast.sso.host_state).
      type: dict
      required: true
    name:
      description: The name of the host.
      type: str
      required: true
    has_selinux_choice:
      description: Whether C(sso_manage_selinux) is set.
      type: bool
      required: true

EXAMPLES: |
  warnings: "{{ state.host.platform | holdfast.sso.platform_warnings(inventory_hostname, false) }}"

RETURN:
  _value:
    description: One sentence for each warning.
    type: list
    elements: str
