---
# Runs on all hosts of the environment. It changes no host, and does the same in check mode.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Check which hosts answer, and refuse an inventory that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: check
  vars:
    _sso_restores_database: true
    _sso_is_first_play: true

- name: Plan the restore
  ansible.builtin.set_fact:
    _sso_restore: >-
      {{ '_recovery.restore_plan.plan_restore' | holdfast.sso._decide(
           states=dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__sso_info'))),
           groups=groups, now=now().timestamp(), topology=sso_topology, engine=sso_database_engine, snapshot=sso_snapshot,
           dump=_sso_restore_dump, replace=sso_replace_database | bool, newer_rows=sso_newer_rows) }}
  run_once: true

- name: Refuse a restore that cannot work, and list every reason
  holdfast.sso._refuse:
    heading: the restore was refused, and nothing was changed
    reasons: "{{ _sso_restore.errors }}"
  run_once: true

- name: Open the snapshot or the dump, unless an interrupted run has restored it
  when: _sso_restore.note is falsy
  check_mode: false
  any_errors_fatal: true
  block:
    - name: Read the ledgers of the servers
      ansible.builtin.slurp:
        src: "{{ _sso_state }}/ledger.json"
      delegate_to: "{{ item }}"
      loop: "{{ _sso_restore.ledger_hosts }}"
      run_once: true
      register: __sso_ledgers

    - name: Open the snapshot or the dump in a scratch place
      ansible.builtin.include_tasks: "restore/{{ 'dump' if _sso_restore_dump else 'snapshot' }}.yml"
      vars:
        _sso_kept_in: "{{ '' if ansible_check_mode else _sso_restore_dir }}"

# In check mode, the last play shows this.
- name: Show what is restored
  ansible.builtin.import_tasks: restore/report.yml
  when: not ansible_check_mode

- name: Name the server that fills the database
  ansible.builtin.group_by:
    key: _sso_restoring_server
  changed_when: false
  when: inventory_hostname == _sso_restore.server and not ansible_check_mode
