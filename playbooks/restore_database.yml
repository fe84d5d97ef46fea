---
# ansible-playbook holdfast.sso.restore_database -i INVENTORY [-e sso_snapshot=NAME_OR_PLACE | -e sso_recover_dump=FILE] [-e sso_replace_database=true]
# Brings back the SSO database of servers that have survived it, from the newest snapshot. The inventory may name a new host for the database,
# and may lack a dead server. After an interruption, run it again with the same arguments. Try it first with --check.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: restore_database

- name: Refuse a restore that cannot work, and open the snapshot
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_cluster', 'sso_quorum_device', 'sso_database', 'sso_monitoring') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: &variables
    _sso_is_restoring: true
  tasks:
    - name: Refuse a restore that cannot work, and open the snapshot
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: restore_preflight

- name: Run an SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Run an SSO database
      ansible.builtin.include_role:
        name: holdfast.sso.database
      when: _sso_restore.database_role == 'database'

    - name: Run an SSO database in the cluster
      ansible.builtin.include_role:
        name: holdfast.sso.database_cluster
      when: _sso_restore.database_role == 'database_cluster'

- name: Fill the SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('_sso_restoring_server') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Fill the SSO database
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: restore/fill

- name: Give the environment a master, and repair the database
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Give the environment a master, and repair the database
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: restore/master
      when: not ansible_check_mode

# A database that is part of the cluster has kept its address. This is before site.yml, because a skipped task loses its result.
- name: Give the servers the address of the database, although the cluster lacks a host
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Run the SSO servers
      ansible.builtin.include_role:
        name: holdfast.sso.server
      vars:
        _sso_is_checked: true
      when: _sso_restore.runs_only_servers

# site.yml refuses a cluster with a dead or missing member.
- name: Give every server the address of the database, and set up new hosts
  ansible.builtin.import_playbook: site.yml
  when:
    - not ansible_check_mode
    - _sso_restore.runs_site
  vars:
    _sso_is_restoring: true
    _sso_leaves_clients_out: true  # a dead client or a failed delivery must not hold up a restore

- name: Test every server
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  vars: *variables
  tasks:
    - name: Test every server
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: restore/finish
      when: not ansible_check_mode

    - name: Show what would be restored
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: restore/predict
      when: ansible_check_mode

- name: Report, and fail if something is left to do
  ansible.builtin.import_playbook: guard/last_lines.yml
  vars:
    _sso_changes_servers: true
    _sso_shows_outcome: true
