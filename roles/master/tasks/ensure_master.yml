---
- name: Read the environment's state, unless the playbook has done that
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: open
  vars:
    _sso_needs: both
  when: _sso_has_state is undefined

- name: Choose the server to ask
  holdfast.sso._choose_server:
    allow_serial: "{{ _sso_purpose in ['site', 'backup'] }}"
  run_once: true
  register: __sso_asked

- name: Decide what to do
  ansible.builtin.import_tasks: plan.yml
  vars:
    _sso_asked_server: "{{ __sso_asked.server | default(inventory_hostname, true) }}"  # Ansible needs a host even if it skips the task
  when: __sso_asked.server != ''

- name: Make what a new environment lacks, and ask the master itself
  ansible.builtin.include_tasks: set_up.yml
  when: __sso_master_plan.needs_setup | default(false)
