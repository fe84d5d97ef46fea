---
# ansible-playbook holdfast.sso.import_store -i INVENTORY [-e sso_store_file=FILE] [-e sso_store_host=HOST] [-e sso_store_with_rights=true]
# Adds the content of FILE to this environment: applications and encrypted values. FILE comes from export_store.yml. Fails
# if an entry already exists and is different, if a value cannot be decrypted, or if it has left out a right.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: import_store
    _sso_own_host: "{{ sso_store_host | default('') }}"

- name: Import a store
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

    - name: Find the servers that answer
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: state/ask_servers
        public: true

    - name: Import a store
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: import
      when: inventory_hostname == _sso_summary.answering | first | default(ansible_play_hosts_all | first)
