---
# Runs on all hosts of the environment. It does the same in check mode. plugins/action/_restore_database.py has the steps.
- name: Check which hosts answer, and refuse an inventory that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: check
  vars:
    _sso_restores_database: true
    _sso_is_first_play: true

- name: Refuse a restore that cannot work, and list every reason
  holdfast.sso._restore_database:
    step: plan
  delegate_to: "{{ inventory_hostname }}"
  run_once: true
  register: _sso_restore

- name: Open the snapshot or the dump, unless an interrupted run has restored it
  when: _sso_restore.source != ''
  any_errors_fatal: true
  block:
    - name: Read the ledgers of the servers
      ansible.builtin.slurp:
        src: /var/lib/ssod/ledger.json
      delegate_to: "{{ item }}"
      loop: "{{ _sso_restore.ledger_hosts }}"
      run_once: true
      register: __sso_ledgers

    - name: Open the snapshot
      ansible.builtin.include_tasks: restore/snapshot.yml
      when: _sso_restore.source == 'snapshot'

    - name: Open the dump
      ansible.builtin.include_tasks: restore/dump.yml
      when: _sso_restore.source == 'dump'

- name: Refuse data that does not open, or whose rows are not signed
  holdfast.sso._restore_database:
    step: describe
  delegate_to: "{{ inventory_hostname }}"
  run_once: true
  register: _sso_restored

# In check mode, the last play shows this.
- name: Begin the restore
  when:
    - inventory_hostname == _sso_restore.server
    - not ansible_check_mode
  block:
    - name: Show what is restored
      holdfast.sso._report:
        msg: "{{ lookup('ansible.builtin.template', 'restore.txt.j2') }}"

    - name: Name the server that fills the database
      ansible.builtin.group_by:
        key: _sso_restoring_server
      changed_when: false
