---
- name: Check which data is here, and whether PostgreSQL runs
  ansible.builtin.command:
    argv: "{{ _sso_as_postgres + ['sh'] }}"
    stdin: |
      cd {{ _sso_database_data }} || exit 0
      [ ! -e standby.signal ] || echo standby
      [ -e sso-database-cluster ] || echo unmarked
      # PostgreSQL gives numbers from 16384 on to the databases, tables and tablespaces that initdb has not made.
      find base pg_tblspc -maxdepth 2 -printf '%f\n' | awk '/^[0-9]+$/ && $0 >= 16384 { print "databases"; exit }'
      {{ _sso_database_binaries }}/pg_ctl status -D . >/dev/null && echo runs
      timeout 30 {{ _sso_database_binaries }}/psql -XAtq -h /var/run/postgresql -p {{ _sso_cluster.port }} -d postgres --command \
        "SELECT CASE WHEN pg_is_in_recovery() THEN 'follows' ELSE 'primary' END
         UNION ALL SELECT 'replicator' FROM pg_roles WHERE rolname = '{{ _sso_database_replicator }}'
         UNION ALL SELECT 'restart' FROM pg_settings WHERE pending_restart
         UNION ALL SELECT 'lowered' FROM pg_settings s WHERE pending_restart AND name IN ('max_connections', 'max_worker_processes',
                          'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction')
                          AND setting::int > coalesce((SELECT f.setting FROM pg_file_settings f WHERE f.name = s.name ORDER BY seqno DESC LIMIT 1),
                                                      boot_val)::int
         UNION ALL SELECT 'streams' FROM pg_stat_wal_receiver WHERE status = 'streaming'" 2>/dev/null || exit 0
      # If this file exists, PostgreSQL was started with higher values than configured.
      [ ! -e {{ _sso_database_configuration }}/conf.d/sso-database-needed.conf ] || printf 'restart\nlowered\n'
  register:
    __sso_copy: _task.result
    _sso_database_runs: "'runs' in _task.result.stdout_lines | default([])"
  check_mode: false
  changed_when: false

- name: Decide whose data counts
  holdfast.sso._database_cluster_plan:
    scope: data
  register: _sso_data
