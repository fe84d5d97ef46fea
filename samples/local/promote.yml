---
# Replaces the lost master of set_up.yml. In a real environment, promote_master.yml does these steps.
- name: Make s1 the master
  hosts: s1
  gather_facts: false
  module_defaults:
    group/holdfast.sso.sso:
      socket: "{{ socket }}"
  tasks:
    - name: Restore the master secret from the backup
      holdfast.sso.master_secret_restore:
        path: "{{ backup_file }}"
        passphrase_file: "{{ passphrase_file }}"

    - name: Enrol s1 as a server that may become the master
      holdfast.sso.server:
        name: s1
        address: "{{ address }}"
        may_become_master: true

    - name: Promote it
      holdfast.sso.master_server:
        state: active

    - name: Check that s2 follows it
      holdfast.sso.master_secret_distribution:
        servers: [s2]
