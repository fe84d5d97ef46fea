---
- name: Read the files
  run_once: true
  when: _sso_recover_dump is file
  block:
    - name: Check the type of the dump
      holdfast.sso._on_control_node:
        module: ansible.builtin.command
        args:
          argv: ["{{ ansible_playbook_python }}", -I, "{{ role_path }}/files/sso-dump-kind", "{{ _sso_recover_dump }}"]
      register: __sso_dump_kind
      changed_when: false
      check_mode: false

    - name: Read the checksum of the dump
      holdfast.sso._on_control_node:
        module: ansible.builtin.stat
        args:
          path: "{{ _sso_recover_dump }}"
          checksum_algorithm: sha256
      register: __sso_recovered_dump
