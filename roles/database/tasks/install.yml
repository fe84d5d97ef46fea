---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Check what this host has
  ansible.builtin.import_tasks: gather_state.yml
  vars:
    _sso_database_installs: true

- name: Install the packages that are missing
  ansible.builtin.include_tasks: packages.yml
  when: __sso_database_state.missing_packages | length > 0

- name: Open the port of PostgreSQL in firewalld
  holdfast.sso.firewalld_service:
    name: holdfast-postgresql
    ports: ["{{ sso_database_port | int }}/tcp"]
    zone: "{{ sso_firewalld_zone }}"
  when: sso_firewalld_zone | default('', true) != ''
