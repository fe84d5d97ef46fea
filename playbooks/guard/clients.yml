---
# The last play of each playbook that changes the servers. It connects to no client, so that a restore never waits for one.
- name: Name the clients that this run has not updated
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
  tasks:
    - name: Name the clients that this run has not updated
      holdfast.sso._report:
        msg: "{{ '_client.servers.describe_old_lists' | holdfast.sso._decide(clients=groups['sso_clients'] | default([]), check_mode=ansible_check_mode) }}"
      run_once: true
