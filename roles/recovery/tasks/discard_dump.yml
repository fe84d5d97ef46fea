---
# Runs after a failure, which Ansible has printed. A dump cannot be recovered without a backup of the master secret that opens it.
- name: Remove the dump from the control node
  ansible.builtin.file:
    path: "{{ _sso_dumped.__sso_dump.directory }}"
    state: absent
  delegate_to: localhost
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  when: not ansible_check_mode

- name: Report that no dump was kept
  holdfast.sso.refuse:
    heading: no dump was kept
    reasons: the failure above says why
