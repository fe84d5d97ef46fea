---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
    allow_serial: true
  run_once: true

# plan.yml decides which of these steps have work.
- name: Find the master. In a new environment, make it and the master secret
  ansible.builtin.import_tasks: find_master.yml
  vars:
    _sso_purpose: site

- name: Back up the master secret if it has no verified backup. Otherwise, check the copies of the backup and of the key for snapshots
  ansible.builtin.include_tasks: "backup/{{ 'make' if __sso_master_plan.needs_backup else 'copies' }}.yml"
  when: __sso_master_plan.needs_backup or (__sso_master_plan.is_available and _sso_has_copies)

- name: Check that every server has the master secret
  ansible.builtin.import_tasks: distribute.yml
  when: __sso_master_plan.is_available
