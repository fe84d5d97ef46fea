---
# The life of a master secret, step by step. `scripts/demo local` runs this for three servers on one machine.
# Each host of the inventory has the `socket` and the `address` of its ssod. In a real environment, site.yml does these steps.
- name: Give three servers a master secret, and store a password
  hosts: m1
  gather_facts: false
  module_defaults:
    group/holdfast.sso.sso:
      socket: "{{ socket }}"
  tasks:
    - name: Enrol m1, which may become the master
      holdfast.sso.server:
        name: m1
        address: "{{ address }}"
        may_become_master: true

    - name: Make it the master
      holdfast.sso.master_server:
        state: active

    - name: Generate the master secret
      holdfast.sso.master_secret:

    - name: Back it up, and verify the backup. Until then, nothing is encrypted
      holdfast.sso.master_secret_backup:
        path: "{{ backup_file }}"
        passphrase_file: "{{ passphrase_file }}"

    - name: Enrol the other servers
      holdfast.sso.server:
        name: "{{ item }}"
        address: "{{ hostvars[item].address }}"
      loop: [s1, s2]

    - name: Distribute the master secret to them
      holdfast.sso.master_secret_distribution:

    - name: Create an application
      holdfast.sso.application:
        name: billing
        enabled: true
        users: ["user:{{ reader }}"]
        fields: [{name: user}, {name: password, masked: true}]

    - name: Store a password, which the server makes
      holdfast.sso.application_config:
        application: billing
        name: database
        properties: {user: billing}
        generate: [password]
