---
- name: Restart the primary
  ansible.builtin.include_tasks: restart_here.yml
  vars:
    _sso_restarting: "{{ _sso_data.lowered }}"

- name: Check which members run with old settings now
  ansible.builtin.import_tasks: gather_data_state.yml
