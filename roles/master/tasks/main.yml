---
- name: Give the environment a master and a master secret
  ansible.builtin.import_tasks: find_master.yml
  vars:
    _sso_purpose: site

- name: Back up the master secret, or check the copies of its backup and of the key for snapshots
  ansible.builtin.include_tasks: "backup/{{ 'make' if __sso_master_plan.needs_backup else 'copies' }}.yml"
  when: __sso_master_plan.needs_backup or (__sso_master_plan.is_available and _sso_has_copies)

- name: Check that every server has the master secret
  ansible.builtin.import_tasks: distribute.yml
  when: __sso_master_plan.is_available
