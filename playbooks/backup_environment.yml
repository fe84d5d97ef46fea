---
# ansible-playbook holdfast.sso.backup_environment -i INVENTORY
# Writes a dump of the SSO database and a matching backup of the master secret to this control node. Fails if the values in the dump cannot
# be decrypted with the backup.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: backup_environment

- name: Dump the SSO database
  hosts: "{{ 'sso_database' if groups['sso_database'] | default([]) else 'sso_servers' }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Continue without hosts that do not answer
      ansible.builtin.import_role:
        name: holdfast.sso.server
        tasks_from: state/answering
        public: false

    - name: Dump the SSO database
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: dump

    - name: Find the host that answers and has the database
      ansible.builtin.group_by:
        key: _sso_dumped
      when: inventory_hostname == __sso_dump.host
      changed_when: false

# Make the backup after the dump. A backup contains all keys that the master has, old ones too. So it can decrypt the dump even if the
# secret was rotated after the dump.
- name: Back up the master secret
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Back up the master secret
      block:
        - name: Back up the master secret
          ansible.builtin.include_role:
            name: holdfast.sso.master
            tasks_from: backup
      rescue:
        - name: Keep no dump without a backup
          ansible.builtin.import_role:
            name: holdfast.sso.recovery
            tasks_from: discard_dump
            public: false
          run_once: true

- name: Check that the backup opens the dump, and keep both
  hosts: "{{ sso_drill_host | default('_sso_dumped') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Check whether the host allows pipelining
      holdfast.sso.server_info:
      failed_when: false  # this only finds out how to connect to the host, which may have no running ssod
      when: inventory_hostname not in groups['_sso_dumped']

    - name: Check that the backup opens the dump, and keep both
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: pair
      when: not ansible_check_mode

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
