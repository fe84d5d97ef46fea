---
# Run this once for all servers, before any of them starts this version. The previous version works on the new schema. The last word of the
# output shows whether anything was changed.
- name: Migrate the schema of the SSO database to this version
  ansible.builtin.command:
    argv: >-
      {{ '_server.plan.migration_command' | holdfast.sso._decide(
           home=_sso_home, user=_sso_user, config=_sso_config, is_staged=not (_sso_installation.is_current or ansible_check_mode),
           states=_sso_infos.values() | list + __sso_others.results | default([]), only_check=ansible_check_mode or _sso_is_added) }}
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  check_mode: false
  register: __sso_migration
  changed_when: __sso_migration.stdout.split() | last | default('') == 'changed'
