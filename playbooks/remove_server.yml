---
# ansible-playbook holdfast.sso.remove_server -i INVENTORY -e sso_removed_server=HOST -e sso_rotate=yes|no [-e sso_server_is_gone=true]
# Removes HOST from the environment. All other servers refuse its certificate at once. If HOST can be reached, its secrets are wiped. No
# other server is restarted. A member first leaves its cluster. docs/operations/servers.md says how to undo the removal.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: remove_server
    sso_makes_backup: "{{ sso_rotate | default(false) | bool }}"

- name: Remove the server, and make all others refuse its certificates
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Remove the server
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: remove

# If all hosts of a play fail, Ansible ends the run. The servers are here so that the wipe and the rotation still follow.
- name: Block the server in the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database', 'sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Leave out the hosts without a database, and those that are not members of the database cluster
      ansible.builtin.meta: end_host
      when: >-
        'sso_database' not in group_names
        or (sso_topology | default('') == 'database_cluster' and inventory_hostname in _sso_leaving.skipped | default([]))

    - name: Note that this host must block the server
      ansible.builtin.set_fact:
        _sso_admits_removed_server: true

    - name: Check whether the database's host allows pipelining
      holdfast.sso.server_info:
      failed_when: false  # this only finds out how to connect to the host, which may have no running ssod

    - name: Block the server in the SSO database
      ansible.builtin.include_role:
        name: "holdfast.sso.{{ 'database_cluster' if sso_topology | default('standby_promotion') == 'database_cluster' else 'database' }}"
        tasks_from: certificates
      when: sso_database_engine | default('postgresql') == 'postgresql'

    - name: Note that it has done so
      ansible.builtin.set_fact:
        _sso_admits_removed_server: false

- name: Wipe the removed server
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Wipe the removed server
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: membership/wipe
      when: inventory_hostname == sso_removed_server

    - name: Report
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: membership/removed
      when: sso_rotate | bool  # the rotation may fail before the last report

- name: Rotate the master secret, because the removed server had it
  ansible.builtin.import_playbook: rotate_secret.yml
  vars:
    _sso_follows_removal: true
  when: sso_rotate | bool

- name: Report the removal
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  tasks:
    - name: Report
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: membership/removed

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
  vars:
    _sso_changes_servers: true

- name: Fail if the wait for a unit has timed out
  ansible.builtin.import_playbook: guard/unsettled_units.yml
  vars:
    _sso_removed_host: "{{ sso_removed_server }}"
