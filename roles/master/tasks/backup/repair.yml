---
- name: Give the history of the backups to the servers that lack it
  ansible.builtin.import_tasks: history.yml

- name: Check the copies of the backup and of the key for snapshots
  ansible.builtin.import_tasks: copies.yml
