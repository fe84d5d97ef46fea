---
# ansible-playbook holdfast.sso.change_passphrase -i INVENTORY [-e sso_new_passphrase_file=FILE]
# Replaces the admin key, and the passphrase of the backups and snapshots. The passphrase is a random one, or the one in FILE. The new
# admin.key keeps the earlier passphrases. Every server must answer. After an interruption, run it again.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: change_passphrase

- name: Change the passphrase
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Change the passphrase
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: change_passphrase

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
