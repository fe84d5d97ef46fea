---
# ansible-playbook samples/store_port_configuration.yml -i INVENTORY
# Stores a port configuration through one SSO server. All other servers can then read it.
- name: Store a port configuration
  hosts: sso_servers[0]
  become: true
  gather_facts: false
  vars_files:
    - sftp-receive-location.yml
  tasks:
    - name: Make the application and its fields
      holdfast.sso.application:
        name: "{{ port_application.name }}"
        description: "{{ port_application.description }}"
        contact: "{{ port_application.contact }}"
        enabled: true
        administrators: "{{ port_application.administrators }}"
        users: "{{ port_application.users }}"
        fields: "{{ port_application.fields }}"

    - name: Store the receive location
      holdfast.sso.application_config:
        application: "{{ port_application.name }}"
        name: "{{ port_configuration.name }}"
        properties: "{{ port_configuration.properties }}"
        update: on_create  # keep what people change or roll back later
      no_log: true  # otherwise the setting display_args_to_stdout can print the password
