---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined

- name: Run the SSO database
  ansible.builtin.import_tasks: converge.yml
