---
- name: Provision the environment
  ansible.builtin.import_playbook: holdfast.sso.site

- name: Store a password
  hosts: sso_master
  gather_facts: false
  tasks:
    - name: Create the application billing
      holdfast.sso.application:
        name: billing
        enabled: true
        users: ["user:root"]
        fields:
          - {name: password, masked: true}

    - name: Store its password
      holdfast.sso.application_config:
        application: billing
        name: before
        properties:
          password: stored under the old master
      no_log: true
