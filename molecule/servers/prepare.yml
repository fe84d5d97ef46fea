---
- name: Prepare a PostgreSQL server with unusual settings
  hosts: sso_database
  gather_facts: false
  tasks:
    - name: Set a stricter isolation level, and a timeout for idle sessions
      ansible.builtin.copy:
        content: |
          default_transaction_isolation = 'repeatable read'
          idle_session_timeout = '5s'
        dest: /etc/postgresql/17/main/conf.d/site.conf
        mode: "0644"
      notify: Restart PostgreSQL
  handlers:
    - name: Restart PostgreSQL
      ansible.builtin.systemd_service:
        name: postgresql@17-main
        state: restarted
