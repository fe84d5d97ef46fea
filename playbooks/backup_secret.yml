---
# ansible-playbook holdfast.sso.backup_secret -i INVENTORY
# Makes sure that the servers and this control node have a verified backup of the master secret.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: backup_secret

- name: Back up the master secret
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Back up the master secret
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: backup

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
