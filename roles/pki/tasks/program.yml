---
- name: Read the environment's state
  ansible.builtin.import_tasks: open.yml
  vars:
    _sso_needs: key

- name: Issue a certificate for the program
  holdfast.sso._program_certificate:
  register: __sso_issued

- name: Store it on the servers
  ansible.builtin.import_tasks: store.yml

- name: Write the program's files
  holdfast.sso._program_certificate:
    issued: "{{ __sso_issued }}"
