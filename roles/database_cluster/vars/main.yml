---
_sso_database_members: "{{ groups['sso_database'] | default([]) | sort }}"
_sso_database_floating: "{{ sso_database_address | default('', true) | regex_replace('/.*$', '') }}"
_sso_database_floating_prefix: "{{ sso_database_address | default('', true) | regex_search('[0-9]+$') }}"
_sso_database_names: "{{ hostvars[inventory_hostname].sso_certificate_names | default([]) | holdfast.sso.as_list + ['IP:' ~ _sso_database_floating] }}"
_sso_database_replicator: sso_replicator
_sso_database_replication_map: sso_replication
_sso_database_agent: /usr/lib/ocf/resource.d/holdfast/sso-database
_sso_database_tools: /usr/local/lib/holdfast
_sso_database_tool: "{{ _sso_database_tools }}/sso-database-tool"
_sso_database_data: "{{ _sso_cluster.data_directory }}"
_sso_member_addresses: "{{ dict(_sso_database_members | zip(_sso_database_members | map('extract', hostvars, ['__sso_database_member', 'address']))) }}"
# How a member logs in to another: for replication, for a rewind, and to find the primary.
_sso_database_login: >-
  user={{ _sso_database_replicator }} sslmode=verify-full sslrootcert={{ _sso_database_tls }}/ca.pem
  sslcert={{ _sso_database_tls }}/server.pem sslkey={{ _sso_database_tls }}/server.key connect_timeout=2
  tcp_user_timeout=5000 keepalives_idle=5 keepalives_interval=2 keepalives_count=3
# This node attribute records that this role has set the maintenance mode.
_sso_restart_mark: sso-database-restart
_sso_database_part: >-
  SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'primary'
  WHEN EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') THEN 'streams' END
