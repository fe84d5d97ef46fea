---
# Changes only the state. Each server of the play has its answer in __sso_info.
- name: Read the environment's state, unless the playbook has done that
  ansible.builtin.include_tasks: open.yml
  vars:
    _sso_needs: both
  when: _sso_has_state is undefined

- name: Move the replacement of the CA to its next step, if that is due
  holdfast.sso._ca:
    act: step
  run_once: true

- name: Store it on the servers
  ansible.builtin.import_tasks: store.yml
