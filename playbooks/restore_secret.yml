---
# ansible-playbook holdfast.sso.restore_secret -i INVENTORY -e sso_restore_host=HOST [-e sso_restore_file=FILE]
# Restores the master secret on HOST from its backup. HOST is the master or a standby. HOST refuses a backup that cannot
# decrypt the values in the database.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: restore_secret

- name: Restore the master secret
  hosts: sso_servers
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

    - name: Restore the master secret
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: restore
