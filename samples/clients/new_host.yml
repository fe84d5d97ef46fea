---
# ansible-playbook samples/clients/new_host.yml -i INVENTORY -i YOUR_INVENTORY
# Builds the hosts of the group billing in one run. The application billing must have a configuration db, with a user and a password.
- name: Make the hosts clients, and let them read the application
  hosts: billing
  become: true
  gather_facts: false
  roles:
    - holdfast.sso.client
  tasks:
    - name: Let this host read the application
      holdfast.sso.application:
        name: billing
        add_users: ["certificate:{{ inventory_hostname }}"]
        caller: "{{ hostvars[groups['sso_servers'][0]].sso_operator | default('root') }}"
      delegate_to: "{{ groups['sso_servers'][0] }}"

- name: Run the service
  hosts: billing
  become: true
  gather_facts: false
  roles:
    - invoices
