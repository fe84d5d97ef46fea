---
# ansible-playbook holdfast.sso.change_passphrase -i INVENTORY [-e sso_new_passphrase_file=FILE]
# Replaces the passphrase of the backups and snapshots by a random one, or by the one in FILE. The old one stays in a file with the date in
# its name. After an interruption, run it again.
- name: Refuse a control node without the environment's files
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: change_passphrase
    _sso_always_writes: [backup]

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
