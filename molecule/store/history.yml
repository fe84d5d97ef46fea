---
# Runs the module history with the options in `change`, or history_info with each of `queries`. Writes the result to `result_file`.
- name: Use the history
  hosts: sso_standbys
  gather_facts: false
  tasks:
    - name: Change the store
      holdfast.sso.history: # noqa args[module]
      args: "{{ change }}"
      register: changed
      ignore_errors: true # the test also checks refusals
      when: change is defined

    - name: Read the history
      holdfast.sso.history_info: # noqa args[module]
      args: "{{ item }}"
      loop: "{{ queries | default([]) }}"
      register: read

    - name: Write the result
      ansible.builtin.copy:
        content: "{{ (changed if change is defined else read.results) | to_json }}"
        dest: "{{ result_file }}"
        mode: "0600"
      delegate_to: localhost
      become: false
      check_mode: false
      diff: false
