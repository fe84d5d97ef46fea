---
- name: Find the master. In a new environment, make it and the master secret
  ansible.builtin.import_tasks: ensure_master.yml
  vars:
    _sso_purpose: site

- name: Give the master secret a backup, and every server the master secret
  when: __sso_asked.server != ''  # check mode has started no server of a new environment
  block:
    - name: Back up the master secret, because it has no verified backup
      ansible.builtin.include_tasks: backup/make.yml
      when: __sso_master_plan.needs_backup

    - name: Repair the copies of the backup and of the key for snapshots
      ansible.builtin.include_tasks: backup/copies.yml
      when:
        - __sso_master_plan.is_available
        - not __sso_master_plan.needs_backup
        - _sso_has_copies

    - name: Check that every server has the master secret
      ansible.builtin.import_tasks: distribute.yml
      when: __sso_master_plan.is_available
