---
# ansible-playbook holdfast.sso.recover -i NEW_INVENTORY -e sso_recover_snapshot=FILE_OR_PLACE [-e sso_backup_passphrase_file=FILE]
# ansible-playbook holdfast.sso.recover -i NEW_INVENTORY -e sso_recover_dump=FILE -e sso_recover_secret=FILE [-e sso_backup_passphrase_file=FILE]
# Recovers an environment to empty hosts. It needs a snapshot, or a dump of the database and a backup of the master secret. It also needs the
# passphrase, key or shares that open them. Host names, CA and Unix groups may differ from the old ones. After an interruption, run it again
# with the same arguments. Try it first with --check.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: recover
    sso_makes_backup: false

- name: Refuse a recovery that cannot work
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', otherwise='sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse a recovery that cannot work
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: recover_preflight

# In check mode, the following plays have no hosts.
- name: Run an SSO database
  hosts: &database "{{ '!all' if ansible_check_mode else groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Run an SSO database
      ansible.builtin.include_role:
        name: holdfast.sso.database

- name: Install ssod
  hosts: &servers "{{ '!all' if ansible_check_mode else 'sso_servers' }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Install ssod
      ansible.builtin.import_role:
        name: holdfast.sso.server
        tasks_from: install
        public: false
        rolespec_validate: false

- name: Recover the SSO database
  hosts: "{{ '!all' if ansible_check_mode else 'sso_database[0]' if groups['sso_database'] | default([]) else 'sso_servers[0]' }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Recover the SSO database
      ansible.builtin.import_role:
        name: holdfast.sso.recovery
        tasks_from: recover_database
        public: false
        rolespec_validate: false

- name: Run the SSO servers, with their master, the master secret and a new backup
  hosts: *servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Configure ssod
      ansible.builtin.import_role:
        name: holdfast.sso.server
        tasks_from: configure
        public: false
        rolespec_validate: false

    - name: Run ssod
      ansible.builtin.import_role:
        name: holdfast.sso.server
        tasks_from: run
        public: false
        rolespec_validate: false

    - name: Give the servers their master, the master secret and a new backup
      ansible.builtin.import_role:
        name: holdfast.sso.recovery
        tasks_from: recover_master
        public: false
        rolespec_validate: false

- name: Lock the old servers out of PostgreSQL
  hosts: *database
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Lock the old servers out of PostgreSQL
      ansible.builtin.include_role:
        name: holdfast.sso.database
        tasks_from: certificates
      vars:
        _sso_revoked_certificates: "{{ hostvars[_sso_recovery.master].__sso_activated.revoked }}"

# If all hosts of a play fail, Ansible ends the run. The servers are here so that the report still follows.
- name: Monitor the environment
  hosts: "{{ 'sso_monitoring:sso_servers' if groups['sso_monitoring'] | default([]) and not ansible_check_mode else '!all' }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Leave out the hosts without Prometheus
      ansible.builtin.meta: end_host
      when: "'sso_monitoring' not in group_names"

    - name: Monitor the environment
      ansible.builtin.include_role:
        name: holdfast.sso.monitoring

- name: Test every server
  hosts: *servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Test every server
      ansible.builtin.import_role:
        name: holdfast.sso.recovery
        tasks_from: recover_finish
        public: false
        rolespec_validate: false

- name: Report, and fail if something is left to do
  ansible.builtin.import_playbook: guard/last_lines.yml
  vars:
    _sso_changes_servers: true
    _sso_shows_outcome: true
