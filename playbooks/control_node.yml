---
# ansible-playbook holdfast.sso.control_node -i INVENTORY
# Checks that this control node has the files of the hosts' environment (docs/operations/control-node.md). It changes no host. It runs first in
# playbooks that issue certificates or make a backup. With sso_makes_backup: false, the passphrase of the backups is not needed.
# It also locks out other runs until this one ends. A playbook that changes the CA or makes a new backup in every run sets _sso_always_writes.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: control_node  # a playbook that imports this one replaces it

- name: Refuse a control node without the environment's files
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', 'sso_monitoring', otherwise='sso_servers') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse a control node without the environment's files
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: control_node
        public: false
        rolespec_validate: false  # its first task checks the variables
