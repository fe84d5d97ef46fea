---
- name: Keep the rights of the login for replication up to date
  ansible.builtin.include_tasks: replicator.yml

- name: Make the SSO database as on a single host
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: sso_database
    apply:
      # a write waits for the standbys
      timeout: "{{ '_login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=300) }}"
