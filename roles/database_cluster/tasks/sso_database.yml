---
- name: Keep the rights of the login for replication up to date
  ansible.builtin.import_tasks: replicator.yml

- name: Make the SSO database as on a single host
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: sso_database
