---
# The last play of each playbook that may change the control node's folder. control_node.yml has listed the folder. It connects to no host.
- name: Name the files that this run has changed
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', 'sso_monitoring') }}"
  strategy: linear
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
  tasks:
    - name: Name the files that this run has changed, and the steps that it has skipped
      holdfast.sso._report:
        msg: "{{ _sso_lines }}"
      vars:
        _sso_lines: >-
          {{ '_folder.changed_files.describe_changes' | holdfast.sso._decide(before=__sso_control_node.listing, notes=__sso_control_node.notes) }}
      run_once: true
      when: __sso_control_node.listing is defined and _sso_lines is truthy
