---
# ansible-playbook holdfast.sso.add_server -i INVENTORY -e sso_new_server=HOST
# Makes HOST a server of the environment. The inventory must list it in sso_servers or sso_standbys. The other servers keep running
# unchanged. Only PostgreSQL's list of allowed servers changes, and with your own CA, each server's list of keys.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: add_server
    sso_makes_backup: false

- name: Refuse an addition that cannot work
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Check whether the server can be added
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: add

- name: Allow the server in the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Check whether the database's host allows pipelining
      holdfast.sso.server_info:
      failed_when: false  # this only finds out how to connect to the host, which may have no running ssod

    - name: Allow the server in the SSO database
      ansible.builtin.include_role:
        name: "holdfast.sso.{{ 'database_cluster' if sso_topology | default('standby_promotion') == 'database_cluster' else 'database' }}"
        tasks_from: certificates
      when: sso_database_engine | default('postgresql') == 'postgresql'

- name: Run the new SSO server
  hosts: "{{ sso_new_server | default('sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Reset a host that was removed before
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: membership/wipe
      when: __sso_info.server.removed | default(false)

    - name: Read again what that host has of the environment's state
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: control_node
      vars:
        sso_makes_backup: false
      when: __sso_info.server.removed | default(false)

    - name: Run the new SSO server
      ansible.builtin.include_role:
        name: holdfast.sso.server

- name: Check that the server holds the master secret
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Check that the server holds the master secret
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: membership/added

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
  vars:
    _sso_changes_servers: true
