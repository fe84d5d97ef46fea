---
_sso_database: sso
_sso_database_role: ssod
_sso_database_map: sso
# The role database_cluster uses the tasks of this role. It sets this to true, because Pacemaker then runs PostgreSQL.
_sso_database_is_member: false
_sso_database_packages: "{{ [_sso_os.postgresql_server] + _sso_os.postgresql_packages }}"
_sso_database_tls: /etc/postgresql/tls
# All servers of the inventory, except the one that remove_server.yml is removing.
_sso_server_names: "{{ groups['sso_servers'] | default([]) | difference([sso_removed_server | default('', true)]) | sort }}"
_sso_cluster: "{{ __sso_database_state.cluster }}"
_sso_database_configuration: "{{ _sso_cluster.configuration }}"
_sso_database_binaries: "{{ _sso_cluster.binaries }}"
_sso_database_service: "{{ _sso_cluster.unit }}"
_sso_database_file: "{{ _sso_database_configuration }}/conf.d/holdfast.conf"
_sso_database_settings:
  listen_addresses: "{{ sso_database_listen }}"
  port: "{{ sso_database_port | int }}"
  max_connections: "{{ sso_database_max_connections | int }}"
  ssl: "on"
  ssl_cert_file: "{{ _sso_database_tls }}/server.pem"
  ssl_key_file: "{{ _sso_database_tls }}/server.key"
  ssl_ca_file: "{{ _sso_database_tls }}/ca.pem"
  ssl_min_protocol_version: TLSv1.3
_sso_database_revoked_setting: |
  # Written by holdfast.sso: the certificates of servers that were removed.
  ssl_crl_file = '{{ _sso_database_tls }}/revoked.crl'
_sso_database_ident_lines: |
  {% for name in _sso_server_names %}
  {{ _sso_database_map }} "{{ name }}" {{ _sso_database_role }}
  {% endfor %}
_sso_database_hba_lines: |
  {% for address in sso_database_allow_from | holdfast.sso.as_list | holdfast.sso.client_addresses %}
  hostssl {{ _sso_database }} {{ _sso_database_role }} {{ address }} cert map={{ _sso_database_map }}
  {% endfor %}
  host {{ _sso_database }} all all reject
  host all {{ _sso_database_role }} all reject
# The role pki knows whether there are revoked certificates, so this can be used only after tasks/certificate.yml.
_sso_database_outdated: "{{ __sso_database_state.outdated | difference([] if _sso_crl_content else ['holdfast-revoked.conf']) }}"
# Settings of the SSO database that ssod relies on. They override those of PostgreSQL as a whole.
_sso_database_session:
  default_transaction_isolation: read committed
  default_transaction_read_only: "off"
  synchronous_commit: "on"
  idle_session_timeout: "0"
  idle_in_transaction_session_timeout: "0"
  lock_timeout: "0"
  statement_timeout: "0"
  search_path: public
# Ansible becomes only root. Becoming another user would need more of sudo, and pipelining or the package acl.
_sso_as_postgres: [/usr/sbin/runuser, -u, postgres, --, env, --chdir=/]
_sso_database_psql: >-
  {{ _sso_as_postgres + ['timeout', '--verbose', '300']
     + [_sso_database_binaries ~ '/psql', '-XAt', '--no-password', '--set=ON_ERROR_STOP=1', '--dbname=postgres'] }}
# If somebody cancels the wait for a synchronous standby, psql prints this warning, and ends with 0. A write needs the options to see it.
_sso_cancelled_wait: canceling wait for synchronous replication
_sso_warning_options: -c lc_messages=C -c client_min_messages=warning
