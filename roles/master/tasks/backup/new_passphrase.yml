---
- name: Decide what remains to do
  ansible.builtin.import_tasks: plan.yml
  vars:
    _sso_purpose: backup
    _sso_asked_server: "{{ _sso_current_master }}"
    _sso_must_be_master: true

- name: Make a backup and a key for snapshots with it
  ansible.builtin.include_tasks: backup/make.yml

- name: Make a snapshot with the new key, and list the older ones
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ _sso_master_operator }}", --, "{{ _sso_ssoctl }}", snapshot, "{{ item }}", --json]
  loop: "{{ ['create', 'list'] if __sso_made_snapshot_key.wanted else [] }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  register: __sso_snapshots
  changed_when: item == 'create' and __sso_made_snapshot_key is changed
  failed_when: false  # the report says what is done already

- name: Report, and fail if a place has no snapshot for the new passphrase
  holdfast.sso._passphrase_report:
  run_once: true
