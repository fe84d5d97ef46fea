---
- name: Record which backup will be restored
  ansible.builtin.set_fact:
    _sso_restore_file: "{{ sso_restore_file | default(_sso_newest.path | default(''), true) | holdfast.sso.full_path }}"
    _sso_restore_protection: "{{ sso_restore_protection | default(_sso_newest.protection | default('passphrase'), true) }}"
  vars:
    _sso_newest: "{{ _sso_backup_dir | holdfast.sso.kept_backups(_sso_wanted_key_id) | last | default({}) }}"
  run_once: true
