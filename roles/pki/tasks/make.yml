---
- name: Make the environment's state and its CA, if there are none
  holdfast.sso._ca:
    act: make
  run_once: true

- name: Store it on the servers
  ansible.builtin.import_tasks: store.yml
