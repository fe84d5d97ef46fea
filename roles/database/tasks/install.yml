---
- name: Check what this host has
  ansible.builtin.import_tasks: gather_state.yml
  vars:
    _sso_database_installs: true

- name: Install the packages that are missing
  ansible.builtin.include_tasks: packages.yml
  when: __sso_database_state.missing_packages | length > 0
