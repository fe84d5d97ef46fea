---
# ansible-playbook holdfast.sso.import_original -i INVENTORY -e sso_original_files=FILE,FILE [--check] [--diff]
# Imports files of Enterprise Single Sign-On that are on this control node. The first run lists their Windows accounts in
# accounts.yml (variable: sso_original_accounts). Enter the matching Unix user or group there, beside each account.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: import_original
    _sso_own_host: "{{ sso_store_host | default('') }}"

- name: Import from Enterprise Single Sign-On
  hosts: "{{ sso_store_host | default('sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse to continue while another run changes the environment
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: lock
        public: false
        rolespec_validate: false  # this playbook uses no other variable of the role

    - name: Refuse variables that YAML has changed, and misspelt options
      holdfast.sso._role_variables:
        hosts: "{{ ansible_play_hosts_all }}"
      run_once: true

    - name: Find the servers that answer
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: state/ask_servers
        public: true

    - name: Import from Enterprise Single Sign-On
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: import_original
      when: inventory_hostname == _sso_summary.answering | first | default(ansible_play_hosts_all | first)
