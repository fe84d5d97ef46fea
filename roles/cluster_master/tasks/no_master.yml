---
- name: Ask the members for the reason
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_member
  ignore_errors: true  # the next task names members that do not answer

- name: Refuse to continue without a master
  holdfast.sso._cluster_master_plan:
    scope: reasons
  run_once: true
