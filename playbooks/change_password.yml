---
# ansible-playbook holdfast.sso.change_password -i INVENTORY -e sso_entry=APP/NAME -e sso_apply=FILE -e sso_test=FILE [-e sso_target=HOST] [--check]
# Changes a password in its target and in Holdfast (docs/guide/change-a-password.md). Your tasks run on HOST, or else on the control node.
# It does not lock the environment, so that it never holds back a promotion. The claim of the pending value keeps two runs apart.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: change_password
    _sso_own_host: "{{ sso_target | default('localhost') }}"

- name: Change a password
  hosts: "{{ sso_target if sso_target | default('') in groups['all'] else 'localhost' }}"
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse a group as the target, and variables that YAML has changed
      holdfast.sso._role_variables:
        hosts: []
        entry_point: password/main
        other_errors: "{{ ['sso_target must be one host of the inventory'] if sso_target | default(inventory_hostname) != inventory_hostname else [] }}"

    - name: Change the password
      ansible.builtin.include_role:
        name: holdfast.sso.password

    - name: Repeat the warnings
      holdfast.sso._last_lines:
