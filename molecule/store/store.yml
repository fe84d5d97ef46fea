---
# The content of the store. `values` are created for each test run, and must not appear in any output.
- name: Create the content of the store
  hosts: sso_master
  gather_facts: false
  module_defaults:
    group/holdfast.sso.sso:
      socket: /run/ssod/ssod.sock
  tasks:
    - name: Set the members of the environment-wide roles
      holdfast.sso.sso_role:
        role: "{{ item.role }}"
        members: "{{ item.members }}"
      loop:
        - {role: sso_administrator, members: ["group:hf-adam", "certificate:adam"]}
        - {role: sso_affiliate_administrator, members: ["group:hf-affi", "certificate:affi"]}
        - {role: sso_auditor, members: ["group:hf-audi", "certificate:audi"]}
      loop_control:
        label: "{{ item.role }}"

    - name: Create the applications, complete and enabled
      holdfast.sso.application:
        name: "{{ item.name }}"
        type: "{{ item.type }}"
        contact: store@example.com
        enabled: true
        administrators: ["group:hf-anna", "certificate:anna"]
        users: "{{ item.users }}"
        flags: "{{ item.flags | default({}) }}"
        fields: "{{ item.fields }}"
        data_loss: accept  # the tests delete the applications, and create them again
      loop:
        - name: files
          type: config_store
          users: ["group:hf-alice", "certificate:alice"]
          fields: [{name: host, label: Host}, {name: password, label: Password, masked: true}]
        - name: bank
          type: individual
          users: ["user:hf-alice", "certificate:alice"]
          flags: {tickets_allowed: true, tickets_single_use: true}
          fields: [{name: password, masked: true}]
      loop_control:
        label: "{{ item.name }}"

    - name: Configure the file transfer
      holdfast.sso.application_config:
        application: files
        name: transfer
        properties:
          host: "{{ store_host }}"
          password: "{{ store_values.password }}"

    - name: Give Alice an account at the bank, as a person and as a program
      holdfast.sso.credential_mapping:
        application: bank
        principal: "{{ item.principal }}"
        external_id: "{{ item.external_id }}"
        credentials:
          password: "{{ store_values[item.value] }}"
      loop:
        - {principal: "user:hf-alice", external_id: A1, value: alice}
        - {principal: "certificate:alice", external_id: A2, value: program}
      loop_control:
        label: "{{ item.principal }}"

    - name: Give the transfer service its password
      holdfast.sso.unit_credential:
        application: files
        unit: transfer.service
        credential: sftp-password
        config: transfer
        field: password
