---
# Runs on all servers, so that it knows which ones the run has left out.
- name: Report the rebuild
  ansible.builtin.debug:
    msg: "{{ _sso_table if _sso_output_is_yaml else _sso_table.splitlines() }}"
  vars:
    _sso_table: "{{ lookup('ansible.builtin.template', 'rebuild.txt.j2') }}"
  run_once: true
