---
- name: End the replacement after its last step
  holdfast.sso._ca:
    act: end
  run_once: true

- name: Store it on the servers
  ansible.builtin.import_tasks: store.yml

- name: Show the progress
  holdfast.sso._ca:
    act: report
  run_once: true
