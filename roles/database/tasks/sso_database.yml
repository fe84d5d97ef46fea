---
- name: Make the SSO database and its owner, and keep other roles out
  ansible.builtin.command:
    argv: "{{ _sso_database_psql + ['--port=' ~ (_sso_cluster.port if ansible_check_mode else sso_database_port | int)] }}"
    stdin: "{{ lookup('ansible.builtin.template', 'sso_database.sql.j2') }}"
  # Remove limits that others may have set for every login.
  environment:
    PGOPTIONS: -c statement_timeout=0 -c default_transaction_read_only=off {{ _sso_warning_options }}
  register: __sso_database
  failed_when: __sso_database is failed or _sso_cancelled_wait in __sso_database.stderr
  check_mode: false
  # The output lists what was changed, or in check mode, what would be.
  changed_when: __sso_database.stdout != ''
