---
# ansible-playbook holdfast.sso.import_variables -i INVENTORY -e sso_application=NAME -e sso_prefix=PREFIX [--check] [--diff]
# Stores variables of the inventory in a configuration, and prints the lookups that replace them (docs/guide/move-from-ansible-vault.md).
# It overwrites no stored value, and changes no file of the inventory.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: import_variables
    _sso_own_host: "{{ sso_store_host | default('') }}"

- name: Import variables
  hosts: "{{ sso_store_host | default('sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse variables that YAML has changed
      holdfast.sso._role_variables:
        hosts: []
        entry_point: server/import_variables
      run_once: true

    - name: Refuse to continue while another run changes the environment
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: lock
        public: false
        rolespec_validate: false  # this playbook uses no other variable of the role

    - name: Find the servers that answer
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: state/ask_servers
        public: true

    - name: Import variables
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: import_variables
      when: inventory_hostname == _sso_summary.answering | first | default(ansible_play_hosts_all | first)
