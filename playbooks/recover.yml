---
# ansible-playbook holdfast.sso.recover -i NEW_INVENTORY -e sso_recover_snapshot=FILE_OR_PLACE [-e sso_backup_passphrase_file=FILE]
# ansible-playbook holdfast.sso.recover -i NEW_INVENTORY -e sso_recover_dump=FILE -e sso_recover_secret=FILE [-e sso_backup_passphrase_file=FILE]
# Recovers an environment to empty hosts. It needs a snapshot, or a dump of the database and a backup of the master secret. It also needs the
# passphrase, key or shares that open them. Host names, CA and Unix groups may differ from the old ones. After an interruption, run it again
# with the same arguments. Try it first with --check.
- name: Refuse a control node without the environment's files
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: recover
    sso_makes_backup: false
    _sso_always_writes: [ca, backup]

- name: Refuse a recovery that cannot work
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', otherwise='sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Check whether the host allows pipelining
      holdfast.sso.server_info:
      failed_when: false  # this only finds out how to connect to the host, which may have no running ssod

    - name: Refuse a recovery that cannot work
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: recover_preflight

- name: Run an SSO database
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Run an SSO database
      ansible.builtin.include_role:
        name: holdfast.sso.database
      when: not ansible_check_mode

- name: Install ssod
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Install ssod
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: install
      when: not ansible_check_mode

- name: Recover the SSO database
  hosts: "{{ 'sso_database[0]' if groups['sso_database'] | default([]) else 'sso_servers[0]' }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Recover the SSO database
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: recover_database
      when: not ansible_check_mode

- name: Run the SSO servers
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Read what was recovered
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: recover/read_note
      when: not ansible_check_mode

    # The next play enrols the servers, when one of them has the master secret.
    - name: Configure and run ssod
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: "{{ _sso_server_step }}"
      loop: [configure, run]
      loop_control:
        loop_var: _sso_server_step
      when: not ansible_check_mode

- name: Give the servers their master, the master secret and a new backup
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Give the servers their master, the master secret and a new backup
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: recover_master
      when: not ansible_check_mode

- name: Lock the old servers out of PostgreSQL
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_database') }}"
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
        _sso_revoked_certificates: "{{ hostvars[groups['sso_servers'][0]]._sso_old_certificates | default([]) }}"
      when: not ansible_check_mode

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
  vars:
    _sso_changes_servers: true
