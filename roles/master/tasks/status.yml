---
- name: Ask the servers for their state
  ansible.builtin.import_tasks: ask_one_server.yml

- name: Ask the members whether the cluster could fail over
  holdfast.sso._cluster_info:
    may_be_down: true
  become: true
  delegate_to: "{{ item }}"
  loop: "{{ groups['sso_cluster'] | default([]) if _sso_is_cluster and _sso_shows_cluster | default(true) else [] }}"
  loop_control:
    break_when: __sso_cluster_status.member.resources is defined and __sso_cluster_status.member.is_quorate and __sso_cluster_status.member.has_resources
  run_once: true
  failed_when: false  # the next task reports it
  register: __sso_cluster_status
  vars:
    _sso_host_is: optional

- name: Record the state of the servers for the report
  holdfast.sso._status_table:
    servers: "{{ __sso_status.results }}"
    members: "{{ __sso_cluster_status.results }}"
  run_once: true
