---
# ansible-playbook holdfast.sso.export_store -i INVENTORY [-e sso_store_file=FILE] [-e sso_store_host=HOST]
# Writes all applications, their encrypted values and the members of roles to FILE on this control node.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: export_store
    _sso_own_host: "{{ sso_store_host | default('') }}"

- name: Export the store
  hosts: "{{ sso_store_host | default('sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Find the servers that answer
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: state/ask_servers
        public: true

    - name: Export the store
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: export
      when: inventory_hostname == _sso_summary.answering | first | default(ansible_play_hosts_all | first)
