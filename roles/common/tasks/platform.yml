---
# For a role that runs without check.yml. It refuses only distributions, and with _sso_tests_ports closed ports.
- name: Survey the hosts
  holdfast.sso._survey:
    scope: platform
    test_ports: "{{ _sso_tests_ports | default(false) }}"
  register: __sso_platform

- name: Refuse a distribution that cannot work, and closed ports
  holdfast.sso._plan:
    scope: platform
    running_servers: "{{ _sso_running_servers | default(omit) }}"
    heading: "{{ _sso_platform_heading | default('refused') }}"
  run_once: true
  register: _sso_plan
