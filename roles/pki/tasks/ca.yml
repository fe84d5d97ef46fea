---
- name: Read the environment's state
  ansible.builtin.import_tasks: open.yml
  vars:
    _sso_needs: both

- name: Make what it lacks
  ansible.builtin.import_tasks: make.yml
