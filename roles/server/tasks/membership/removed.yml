---
- name: Report
  ansible.builtin.debug:
    msg: "{{ _sso_table if _sso_output_is_yaml else _sso_table.splitlines() }}"
  vars:
    _sso_table: "{{ lookup('ansible.builtin.template', 'removed.txt.j2') }}"
  run_once: true
