---
# ansible-playbook samples/store_account.yml -i INVENTORY
# Stores the account that a user has at an external system. That user can read the password, and so can an administrator who has the user's ticket.
# The password is an example. Take a real one from Ansible Vault or a lookup, and never write it into a repository.
- name: Store an account
  hosts: sso_servers[0]
  become: true
  gather_facts: false
  tasks:
    - name: Make an application for the accounts, and let its users issue tickets
      holdfast.sso.application:
        name: tax-gateway
        description: The tax office's gateway
        type: individual
        enabled: true
        administrators: ["group:sso-admins"]
        users: ["user:alice"]
        fields:
          - {name: password, masked: true}
        flags:
          tickets_allowed: true
          tickets_single_use: true

    - name: Store Alice's account
      holdfast.sso.credential_mapping:
        application: tax-gateway
        principal: user:alice
        external_id: A4711
        credentials:
          password: sample-Green-Lantern-17
      no_log: true  # otherwise the setting display_args_to_stdout prints the password
