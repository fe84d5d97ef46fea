---
- name: Read the state of the master, and decide what to do
  holdfast.sso._master_plan:
    purpose: "{{ _sso_purpose }}"
    first_master: "{{ _sso_initial_master }}"
    is_cluster: "{{ _sso_is_cluster }}"
    must_be_master: "{{ _sso_must_be_master | default(false) }}"
    predicted_snapshots: "{{ _sso_predicted_snapshots }}"
  vars:
    _sso_snapshot_server: "{{ _sso_asked_server }}"
  become: true
  delegate_to: "{{ _sso_asked_server }}"
  delegate_facts: true  # find the host's Python once, and not again in each task
  run_once: true
  register: __sso_master_plan
