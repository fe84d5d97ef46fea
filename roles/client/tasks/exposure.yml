---
# Runs on all servers. Each has its own audit log.
- name: Ask every server for its state
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: state/ask_servers

- name: Read the audit log
  holdfast.sso._exposure_report:
    step: read_log
    principal: "{{ _sso_client_principal }}"
  register: __sso_client_log
  check_mode: false
  ignore_errors: true  # the report names such a server
  ignore_unreachable: true

- name: Show what the principal may read, and has read
  holdfast.sso._exposure_report:
    step: compare
    principal: "{{ _sso_client_principal }}"
  delegate_to: "{{ _sso_client_asked }}"
  run_once: true
