---
- name: Ask the servers for their state
  ansible.builtin.import_tasks: ask_one_server.yml

- name: Show the state of the servers
  ansible.builtin.debug:
    msg: "{{ _sso_table if _sso_output_is_yaml else _sso_table.splitlines() }}"
  vars:
    _sso_table: "{{ lookup('ansible.builtin.template', 'status.txt.j2') }}"
  run_once: true
