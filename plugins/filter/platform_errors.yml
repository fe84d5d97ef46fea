---
DOCUMENTATION:
  name: platform_errors
  short_description: "Internal: list the reasons why a host's distribution cannot run its roles"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Each error includes a solution.
  options:
    _input:
      description: The C(host.platform) of M(holdfast.sso.host_state).
      type: dict
      required: true
    name:
      description: The name of the host.
      type: str
      required: true
    group_names:
      description: The groups of the host.
      type: list
      elements: str
      required: true
    installs_prometheus:
      description: The C(sso_monitoring_install).
      type: bool
      default: true
    lacks_rclone:
      description: Whether the host needs rclone and does not have it.
      type: bool
      default: false
    postgresql_versions:
      description: The versions of the host's PostgreSQL clusters, if the role database must use one of them.
      type: list
      elements: str
      default: []
    is_set_up:
      description: Whether an earlier run has set up this host. Then its distribution and an old systemd only give a warning.
      type: bool
      default: false
      version_added: 0.3.0

EXAMPLES: |
  errors: "{{ state.host.platform | holdfast.sso.platform_errors(name=inventory_hostname, group_names=group_names) }}"

RETURN:
  _value:
    description: One sentence for each error.
    type: list
    elements: str
