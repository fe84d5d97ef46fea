---
_sso_database_tls: /etc/postgresql/tls
_sso_cluster: "{{ __sso_database_state.cluster }}"
_sso_database_configuration: "{{ _sso_cluster.configuration }}"
_sso_database_binaries: "{{ _sso_cluster.binaries }}"

# Only the role database_cluster uses the rest.
_sso_database_service: "{{ _sso_cluster.unit }}"
# Ansible becomes only root. Becoming another user would need more of sudo, and pipelining or the package acl.
_sso_as_postgres: [/usr/sbin/runuser, -u, postgres, --, env, --chdir=/]
_sso_database_psql: >-
  {{ _sso_as_postgres + ['timeout', '--verbose', '300']
     + [_sso_database_binaries ~ '/psql', '-XAt', '--no-password', '--set=ON_ERROR_STOP=1', '--dbname=postgres'] }}
# If somebody cancels the wait for a synchronous standby, psql prints this warning, and ends with 0. A write needs the options to see it.
_sso_cancelled_wait: canceling wait for synchronous replication
_sso_warning_options: -c lc_messages=C -c client_min_messages=warning
