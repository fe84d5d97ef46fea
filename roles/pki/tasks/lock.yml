---
- name: Refuse to continue while another run changes the environment
  ansible.builtin.import_tasks: open.yml
  vars:
    _sso_needs: lock
