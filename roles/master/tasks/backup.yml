---
- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml

- name: Find the master
  ansible.builtin.import_tasks: ensure_master.yml
  vars:
    _sso_purpose: backup

- name: Make a backup, unless the recorded one is in its place, and copy it to the control node
  ansible.builtin.include_tasks: backup/make.yml
  when: _sso_current_master is truthy

- name: Show where the backup is
  holdfast.sso._report:
    msg:
      - "the backup of the master secret is {{ __sso_backup.backup.path }} on {{ _sso_current_master }}, and {{ __sso_fetched.path }} on this control node"
      - "{{ 'it opens with the passphrase in the admin key' if not _sso_backup_recipients else 'its reminder is: ' ~ sso_backup_reminder }}"
  run_once: true
  when: _sso_current_master is truthy and not ansible_check_mode
