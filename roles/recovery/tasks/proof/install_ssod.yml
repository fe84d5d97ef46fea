---
- name: Install ssod in the scratch place
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: install/scratch
