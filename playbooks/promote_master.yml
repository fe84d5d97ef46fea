---
# ansible-playbook holdfast.sso.promote_master -i INVENTORY -e sso_new_master=HOST
# Makes HOST the master, for maintenance or when the master is lost. Try it first with --check.
# In a cluster topology, the playbook makes the cluster move the master. The cluster replaces a lost master by itself.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: promote_master

- name: Promote
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Make another server the master
      ansible.builtin.import_role:
        name: holdfast.sso.master
        tasks_from: promote
        rolespec_validate: false  # its first task checks the variables once, and not on every host
