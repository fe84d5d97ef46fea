---
- name: Read the files
  delegate_to: localhost
  run_once: true
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  when: _sso_recover_dump is file
  block:
    - name: Check the type of the dump
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -I, "{{ role_path }}/files/sso-dump-kind", "{{ _sso_recover_dump }}"]
      register: __sso_dump_kind
      changed_when: false
      check_mode: false

    - name: Read the checksum of the dump
      ansible.builtin.stat:
        path: "{{ _sso_recover_dump }}"
        checksum_algorithm: sha256
      register: __sso_recovered_dump
