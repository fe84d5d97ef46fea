---
# Run this once for all servers, before any of them starts this version. The previous version works on the new schema. The last word of the
# output shows whether anything was changed.
- name: Migrate the schema of the SSO database to this version
  ansible.builtin.command:
    argv: "{{ _sso_migrate + (['--check'] if ansible_check_mode or _sso_is_added else []) }}"
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  check_mode: false
  register: __sso_migration
  changed_when: __sso_migration.stdout.split() | last | default('') == 'changed'
