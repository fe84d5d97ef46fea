---
- name: Wait until every member could take over
  holdfast.sso._cluster_failover:
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  register:
    _sso_failover_errors: _task.result.errors | default([])  # the report of site.yml fails with them
