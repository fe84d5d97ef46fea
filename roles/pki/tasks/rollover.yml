---
# Moves the replacement of the CA to the step sso_ca_to, only on the control node. The role server decides about the order and the time.
- name: Move the replacement of the CA to its next step
  run_once: true
  block:
    # This is first. Otherwise, a folder that has begun to undo the replacement would seem older than the hosts.
    - name: Record the time of the step
      holdfast.sso.ca:
        act: record
        pki_dir: "{{ _sso_pki_dir }}"

    - name: Record the step
      holdfast.sso._on_control_node:
        module: ansible.builtin.copy
        args:
          content: "{{ sso_ca_to }}\n"
          dest: "{{ _sso_ca_rollover_file }}"
          mode: "0644"
      when: sso_ca_to in ['trust', 'issue', 'drop']

    - name: Cancel the replacement, and go back to the old CA
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_ca_rollover_file }}"
          state: absent
      when: sso_ca_to == 'undone'
