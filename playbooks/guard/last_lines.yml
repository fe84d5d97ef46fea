---
# The last play of a playbook whose own report is not its last task. It connects to no host, so that a restore never waits for a client.
- name: Show what you must know
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', 'sso_monitoring') }}"
  strategy: linear
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
  tasks:
    - name: Repeat the warnings of this run
      holdfast.sso._last_lines:
        changes_servers: "{{ _sso_changes_servers | default(false) }}"
        shows_outcome: "{{ _sso_shows_outcome | default(false) }}"
      run_once: true
