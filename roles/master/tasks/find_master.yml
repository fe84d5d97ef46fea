---
- name: Decide what to do
  ansible.builtin.import_tasks: plan.yml
  vars:
    _sso_asked_server: "{{ _sso_witness }}"

- name: Make what a new environment lacks, and ask the master itself
  ansible.builtin.include_tasks: set_up.yml
  when: __sso_master_plan.needs_setup
