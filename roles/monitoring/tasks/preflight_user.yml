---
# The key must be readable for Prometheus, and for nobody else.
- name: Check whether this host has the user of Prometheus
  ansible.builtin.command:
    argv: [id, "{{ _sso_monitoring_user }}"]
  register: __sso_monitoring_user
  check_mode: false
  changed_when: false
  failed_when: false  # preflight.yml reports this, with an explanation
