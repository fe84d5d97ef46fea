---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Find out what PostgreSQL lacks
  holdfast.sso._database_survey:
    scope: install
  register: __sso_database_state
  notify: Check and reload PostgreSQL

- name: Install PostgreSQL
  ansible.builtin.include_tasks: prepare.yml
  when: __sso_database_state.needs_preparation
