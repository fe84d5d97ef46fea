---
- name: Show what is restored
  ansible.builtin.debug:
    msg: "{{ _sso_table if _sso_output_is_yaml else _sso_table.splitlines() }}"
  vars:
    _sso_table: "{{ lookup('ansible.builtin.template', 'restore.txt.j2') }}"
  changed_when: ansible_check_mode
  when: inventory_hostname == _sso_restore.server
