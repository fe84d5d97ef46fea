---
_sso_database_members: "{{ groups['sso_database'] | default([]) | sort }}"
_sso_database_floating: "{{ sso_database_address | default('', true) | regex_replace('/.*$', '') }}"
_sso_database_floating_prefix: "{{ sso_database_address | default('', true) | regex_search('[0-9]+$') }}"
_sso_database_replicator: sso_replicator
_sso_database_replication_map: sso_replication
_sso_database_agent: /usr/lib/ocf/resource.d/holdfast/sso-database
_sso_database_tools: /usr/local/lib/holdfast
_sso_database_rejoin: "{{ _sso_database_tools }}/sso-database-rejoin"
_sso_database_pair: "{{ _sso_database_tools }}/sso-database-pair"
_sso_database_settings_tool: "{{ _sso_database_tools }}/sso-database-settings"
_sso_database_data: "{{ _sso_cluster.data_directory }}"
_sso_member_addresses: >-
  {%- set addresses = {} -%}
  {%- for name in _sso_database_members -%}
  {%- set _ = addresses.update({name: hostvars[name]._sso_member_address}) -%}
  {%- endfor -%}
  {{ addresses }}
# How a member logs in to another: for replication, for a rewind, and to find the primary.
_sso_database_login: >-
  user={{ _sso_database_replicator }} sslmode=verify-full sslrootcert={{ _sso_database_tls }}/ca.pem
  sslcert={{ _sso_database_tls }}/server.pem sslkey={{ _sso_database_tls }}/server.key connect_timeout=2
  tcp_user_timeout=5000 keepalives_idle=5 keepalives_interval=2 keepalives_count=3
_sso_database_is_formed: "{{ _sso_database_members | map('extract', hostvars, ['__sso_in_cib', 'rc']) | select('equalto', 0) | length > 0 }}"
# The members whose data could be kept, best first: those with databases (0), those with the replication user (1), and the rest (2).
# Standbys are left out.
_sso_database_origins: >-
  {%- set found = [] -%}
  {%- for name in _sso_database_members -%}
  {%- set copy = hostvars[name].__sso_copy.stdout | default('') -%}
  {%- if 'standby' not in copy -%}
  {%- set _ = found.append([0 if 'databases' in copy else 1 if 'replicator' in copy else 2, name]) -%}
  {%- endif -%}
  {%- endfor -%}
  {{ found | sort }}
# The one host whose data is kept when the cluster is formed. The others get copies of it.
_sso_database_origin: "{{ (_sso_database_origins | first | default(['', _sso_database_members[0]]))[1] }}"
# This node attribute records that this role has set the maintenance mode.
_sso_restart_mark: sso-database-restart
_sso_database_part: >-
  SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'primary'
  WHEN EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') THEN 'streams' END
# A standby does not start if its settings are lower than those of the running primary. So if settings were lowered, this names the primary,
# which is then restarted first and keeps its role.
_sso_database_lowered: >-
  {%- set found = [] -%}
  {%- for name in _sso_database_members -%}
  {%- set lines = hostvars[name].__sso_copy.stdout_lines | default([]) -%}
  {%- if 'primary' in lines and 'restart' in lines and 'lowered' in lines -%}{%- set _ = found.append(name) -%}{%- endif -%}
  {%- endfor -%}
  {{ found | first | default('') }}
# Standbys come first, so that the primary's role can move to one with the new settings.
_sso_database_restarts: >-
  {%- set keyed = [] -%}
  {%- for name in _sso_database_members if 'restart' in hostvars[name].__sso_copy.stdout_lines -%}
  {%- set _ = keyed.append([1 if hostvars[name].__sso_role.stdout == 'primary' else 0, name]) -%}
  {%- endfor -%}
  {{ keyed | sort | map('last') | list }}
