---
- name: Check whether this host answers
  ansible.builtin.import_tasks: probe.yml

- name: Read the state of the deliveries
  ansible.builtin.import_tasks: read_status.yml
  when: _sso_client_answers and sso_deliveries | holdfast.sso.as_list is truthy

- name: Show the deliveries of all hosts
  ansible.builtin.import_tasks: report.yml
