---
# ansible-playbook holdfast.sso.control_node -i INVENTORY
# Checks that this control node has the present admin key of the hosts' environment, and locks out other runs until this one ends
# (docs/operations/control-node.md). It changes no host. With sso_makes_backup: false, it does not compare who opens the backups.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: control_node  # a playbook that imports this one replaces it

- name: Take the lock, and check the admin key
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', 'sso_monitoring', otherwise='sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Take the lock, and check the admin key
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: control_node
        public: false
        rolespec_validate: false  # its first task checks the variables
