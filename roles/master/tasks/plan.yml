---
- name: Read the state of the master, and decide what to do
  holdfast.sso.master_plan:
    purpose: "{{ _sso_purpose }}"
    environment: "{{ sso_environment | string }}"
    first_master: "{{ _sso_initial_master }}"
    is_cluster: "{{ _sso_is_cluster }}"
    must_be_master: "{{ _sso_must_be_master | default(false) }}"
    predicted_snapshots: "{{ _sso_predicted_snapshots }}"
    backup_dir: "{{ _sso_backup_dir }}"
    passphrase_file: "{{ _sso_backup_passphrase_file }}"
    may_replace_passphrase: "{{ sso_backup_new_passphrase | bool }}"
    has_new_passphrase: "{{ _sso_has_new_passphrase | default(false) }}"
    recipients: "{{ sso_backup_recipients | holdfast.sso.as_list }}"
    shares: "{{ _sso_backup_shares }}"
    reused: "{{ sso_backup_reuse_retired | holdfast.sso.as_list }}"
    backup_on_host: "{{ _sso_backup_on_host }}"
    control_node: "{{ __sso_control_node | default({}) }}"
    caller: "{{ hostvars[_sso_asked_server].sso_operator | default(sso_operator) }}"
  vars:
    _sso_snapshot_server: "{{ _sso_asked_server }}"
  become: true
  delegate_to: "{{ _sso_asked_server }}"
  delegate_facts: true  # find the host's Python once, and not again in each task
  run_once: true
  register: __sso_master_plan
