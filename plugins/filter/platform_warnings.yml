---
DOCUMENTATION:
  name: platform_warnings
  short_description: "Internal: list what may fail on a host"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Warns of SELinux, of FIPS mode and of fapolicyd on an SSO server, and of a distribution that a new host would be refused for.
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
    is_server:
      description: Whether the host is an SSO server.
      type: bool
      default: true
      version_added: 0.3.0
    is_set_up:
      description: Whether an earlier run has set up this host. Then its distribution and an old systemd only give a warning.
      type: bool
      default: false
      version_added: 0.3.0

EXAMPLES: |
  warnings: "{{ state.host.platform | holdfast.sso.platform_warnings(inventory_hostname, false) }}"

RETURN:
  _value:
    description: One sentence for each warning.
    type: list
    elements: str
