---
_sso_user: ssod
_sso_administrators_group: sso-admins
_sso_root: /opt/ssod
_sso_current: /opt/ssod/current
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_ssoctl_in_path: /usr/local/bin/ssoctl
_sso_etc: /etc/ssod
_sso_config: /etc/ssod/ssod.toml
_sso_store_file: "{{ sso_store_file | holdfast.sso.full_path }}"
_sso_original_options: "{{ sso_original_options | holdfast.sso.as_dict }}"
_sso_original_files: "{{ sso_original_files | holdfast.sso.as_list | map('holdfast.sso.full_path') | list }}"
_sso_original_accounts: "{{ sso_original_accounts | holdfast.sso.full_path }}"
_sso_state: /var/lib/ssod
# A credential of systemd is bound to its name. Each kind of key has its own name, because two kinds exist while one replaces the other.
_sso_sealing_name: "{{ 'sealing-key' if sso_sealing_with_key == 'auto' else 'sealing-key-' ~ sso_sealing_with_key }}"
_sso_sealing_key: "{{ _sso_etc }}/{{ _sso_sealing_name }}.cred"
_sso_sealing_pin: "{{ _sso_etc }}/sealing-pin.cred"
_sso_sealing_token: "{{ _sso_etc }}/token.toml"
_sso_sealing_file: "{{ _sso_state }}/sealing.key"
_sso_sealing_dropin: /etc/systemd/system/ssod.service.d/sealing.conf
# _sso_sealing_parts: the files of each kind of sealing. _sso_sealing_names: the names that ssod gives to the keys. _sso_sealing_keys: all
# keys that systemd-creds may have left on a host.
_sso_sealing_parts:
  systemd-creds: ["{{ _sso_sealing_key }}"]
  pkcs11: ["{{ _sso_sealing_token }}", "{{ _sso_sealing_pin }}"]
  file: ["{{ _sso_sealing_file }}"]
_sso_sealing_names: {systemd-creds: "{{ _sso_sealing_name }}", pkcs11: pkcs11, file: file}
_sso_sealing_keys:
  - "{{ _sso_etc }}/sealing-key.cred"
  - "{{ _sso_etc }}/sealing-key-host.cred"
  - "{{ _sso_etc }}/sealing-key-tpm2.cred"
  - "{{ _sso_etc }}/sealing-key-host+tpm2.cred"
_sso_sealing_wanted: "{{ _sso_sealing_parts[sso_sealing_provider] }}"
# Files of other kinds of sealing on this host. They are deleted after the copy is sealed with the new key.
_sso_sealing_previous: >-
  {{ (_sso_sealing_keys + [_sso_sealing_pin, _sso_sealing_token, _sso_sealing_file]) | reject('in', _sso_sealing_wanted)
     | select('in', __sso_configured.stdout_lines | map('regex_replace', '^.*  ', '') | list) | list }}
_sso_cache_seconds: >-
  {{ (sso_sealed_cache_max_age | string | regex_replace('[smhd]$', '') | int)
     * {'m': 60, 'h': 3600, 'd': 86400}.get((sso_sealed_cache_max_age | string)[-1], 1) }}
# Whether this server belongs to a Pacemaker cluster. The cluster then decides whether the server is the master.
_sso_is_member: "{{ sso_topology != 'standby_promotion' and inventory_hostname in groups['sso_cluster'] | default([]) }}"
# The hosts that can take over, in this order, and how many of them come before this one. Plain servers never take over.
_sso_takeover_order: "{{ groups['sso_master'] | default([]) + groups['sso_standbys'] | default([]) }}"
_sso_takeover_rank: "{{ _sso_takeover_order.index(inventory_hostname) if inventory_hostname in _sso_takeover_order else _sso_takeover_order | length }}"
_sso_files:
  - src: ssod.toml.j2
    dest: "{{ _sso_config }}"
    group: "{{ _sso_user }}"
    mode: "0640"
    validate: "{{ _sso_home }}/bin/ssoctl check %s"
  - src: ssod.service.j2
    dest: /etc/systemd/system/ssod.service
    group: root
    mode: "0644"
# The files in _sso_files get this suffix until the version that reads them is the current one.
_sso_waiting: "{{ '' if _sso_is_current else '.next' }}"
# Run the new version's own command, as the user of ssod, because this user must own the file of an SQLite database.
_sso_migrate: >-
  {{ ['runuser', '-u', _sso_user, '--', 'sh', '-c', 'umask 077; exec "$@"', 'sh', _sso_home ~ '/bin/ssoctl', 'database', 'migrate', '--config',
      _sso_config if _sso_is_current or ansible_check_mode else _sso_config ~ '.next'] }}
_sso_logrotate: /etc/logrotate.d/ssod

_sso_snapshot_key: "{{ _sso_etc }}/snapshot-key.json"
_sso_rclone_config: "{{ _sso_etc }}/rclone.conf"
_sso_rclone_source: "{{ sso_snapshot_rclone_config | holdfast.sso.full_path }}"
_sso_takes_snapshots: "{{ sso_snapshots | bool and sso_may_become_master | bool }}"
_sso_snapshot_places: "{{ sso_snapshot_places | holdfast.sso.snapshot_places }}"
_sso_snapshot_directories: "{{ _sso_snapshot_places | map(attribute='path') | select('abs') | list if _sso_takes_snapshots else [] }}"
_sso_needs_rclone: "{{ _sso_takes_snapshots and _sso_snapshot_places | length > _sso_snapshot_directories | length }}"
_sso_snapshot_leftovers: >-
  {{ (([] if _sso_takes_snapshots else [_sso_snapshot_key]) + ([] if _sso_needs_rclone else [_sso_rclone_config]))
     | select('in', __sso_configured.stdout_lines | map('regex_replace', '^.*  ', '') | list) | list }}

_sso_server_keys_file: "{{ _sso_etc }}/tls/server-keys"
_sso_has_own_certificates: "{{ sso_certificate_source | default('environment_ca') == 'files' }}"
# The environment's CA marks the certificates of ssod. Without that CA or its key, the servers need a list of keys instead.
_sso_lists_server_keys: >-
  {{ _sso_has_own_certificates or sso_ca_key_is_lost | default(false) | bool or _sso_server_keys_file in (__sso_found | default({})).stdout | default('') }}
# A list stays while a certificate is being replaced, because ssod shows the old one until it is reloaded.
_sso_server_keys: >-
  {{ dict(__sso_server_files.results | map(attribute='item') | zip(__sso_server_files.results | map(attribute='stdout', default='')))
     | holdfast.sso.server_keys_plan(
       services=dict(__sso_service_files.results | map(attribute='item') | zip(__sso_service_files.results | map(attribute='stdout', default=''))),
       needs_list=_sso_has_own_certificates
                  or true in ansible_play_hosts | map('extract', hostvars) | map(attribute='__sso_signed.changed', default=false)) }}

# The checksums of the files that ssod reads when it starts, and when it is reloaded. The unit writes them as root directly into /run, so that
# ssod can neither change them nor replace them with a link. Missing files are left out. A reload applies `check_rights`, so this line of
# ssod.toml belongs to the second list.
_sso_stamp_of_start: /run/ssod.started
_sso_stamp_of_reload: /run/ssod.reloaded
_sso_fingerprint_at_start: >-
  { grep -v ^check_rights {{ _sso_config }} | sha256sum - {{ _sso_current }}/.wheelhouse
  {{ (_sso_files | map(attribute='dest') | list + _sso_sealing_wanted) | reject('in', [_sso_config, _sso_sealing_file]) | join(' ') }}; } 2>/dev/null
_sso_fingerprint_at_reload: >-
  { sha256sum {{ ['ca.pem', 'server.key', 'server.pem'] | map('regex_replace', '^', _sso_etc ~ '/tls/') | join(' ') }};
  grep ^check_rights {{ _sso_config }}; } 2>/dev/null

# Servers that need a restart, in this order. Check mode writes nothing, so it also counts the files that it would write.
_sso_outdated: "{{ ansible_play_batch | holdfast.sso.restart_order(hostvars, written=_sso_written if ansible_check_mode else []) }}"
_sso_written: [__sso_written, __sso_sealing, __sso_sealing_pin, __sso_sealing_token, __sso_sealing_unit]
# The server that pauses takeovers while the master restarts: another server of this run or, if there is none, the master itself.
_sso_pausing: "{{ ansible_play_batch | difference([_sso_restarting]) | first | default(_sso_restarting) }}"
_sso_pausing_operator: "{{ hostvars[_sso_pausing].sso_operator | default(sso_operator) }}"
_sso_pausing_for: "a playbook restarts {{ _sso_restarting }}"
_sso_restarting_operator: "{{ hostvars[_sso_restarting].sso_operator | default(sso_operator) }}"

_sso_possible_signers: "{{ groups['sso_servers'] | holdfast.sso.possible_signers(hostvars) }}"
_sso_signer_operator: "{{ hostvars[_sso_signer].sso_operator | default(sso_operator) }}"
# recover.yml sets these two. It enrols the servers and adopts rights later, when it has restored the master secret.
_sso_awaits_restore: false
_sso_starts_unchecked: false

# Why this run must not start. If a playbook of your own uses the role, tasks/environment.yml has not run, and its results are empty.
_sso_environment_faults: >-
  {{ groups | holdfast.sso.environment_errors(
       looks=_sso_looks, engine=sso_database_engine, database_address=sso_database_address | default('', true),
       sources=ansible_inventory_sources | default([], true),
       topologies=dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'sso_topology') | map('default', 'standby_promotion'))),
       managed=_sso_parts | dict2items | selectattr('value', 'contains', 'agent') | map(attribute='key') | list, parts=_sso_parts) }}
_sso_parts: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, ['__sso_parts', 'stdout_lines']) | map('default', []))) }}"

_sso_database_host: >-
  {{ sso_database_host | default('', true)
     or (sso_database_address | split('/') | first if sso_topology == 'database_cluster' and sso_database_address | default('', true)
         else hostvars[groups['sso_database'][0]].ansible_host | default(groups['sso_database'][0]) if groups['sso_database'] | default([])
         else '') }}

# Addresses of this host at which other hosts would only reach themselves, such as 127.0.0.1. Addresses from facts may not be known yet.
_sso_loopback: '^(127[.]|localhost(:|$)|\[?::1(\]|$))'
_sso_own_addresses: >-
  {{ (['sso_address ' ~ sso_address] if groups['sso_servers'] | length > 1 and sso_address | default('') is match(_sso_loopback) else [])
     + (['sso_database_host ' ~ _sso_database_host] if sso_database_engine == 'postgresql' and _sso_database_host is match(_sso_loopback)
        and inventory_hostname not in groups['sso_database'] | default([])
        and _sso_database_host == hostvars[(groups['sso_database'] | default([]) + [inventory_hostname])[0]].ansible_host | default('') else []) }}

_sso_own_addresses_fault: >-
  {{ _sso_own_addresses | join(' and ') }} for {{ inventory_hostname }} is an address that each host uses for itself. It comes
  from ansible_host. Write the address at which the hosts reach each other into sso_address of each server, as HOST:PORT, and into
  sso_database_host for all hosts

# Why the inventory's groups do not give a complete list of servers.
_sso_group_faults: "{{ groups | holdfast.sso.environment_errors(sources=ansible_inventory_sources | default([], true)) }}"

# What tasks/look.yml found on each host, and a summary of it.
_sso_looks: "{{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__sso_look') | map('default', {}))) }}"
_sso_summary: "{{ _sso_looks | holdfast.sso.environment_summary(removed=sso_removed_server | default('', true), added=sso_new_server | default('', true)) }}"
_sso_answering: "{{ _sso_summary.answering }}"
_sso_environment_seen: "{{ _sso_summary.environment }}"
_sso_enrolled: "{{ _sso_summary.enrolled }}"
# The server that receives changes for the whole environment.
_sso_asked: "{{ _sso_summary.asked }}"
_sso_asked_operator: "{{ (hostvars[_sso_asked] | default({})).sso_operator | default(sso_operator) }}"
# Hosts that were dropped during the run. Hosts that --limit excludes do not count.
_sso_left_out: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort }}"
# The left-out hosts whose last known version differs from that of the servers in this run.
_sso_left_behind: >-
  {{ (_sso_looks | holdfast.sso.environment_summary(
       present=ansible_play_hosts, versions=ansible_play_hosts | map('extract', hostvars, '_sso_version_before') | list)).left_behind }}
_sso_output_is_yaml: "{{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default') == 'yaml' }}"

# Why the server sso_removed_server cannot be removed, and why sso_new_server cannot be added.
_sso_removal_refusals: >-
  {{ sso_removed_server | default('', true) | holdfast.sso.removal_errors(
       groups=groups, looks=_sso_looks, rotate=sso_rotate | default(''), is_gone=sso_server_is_gone | default(false) | bool) + _sso_group_faults }}
_sso_addition_refusals: "{{ sso_new_server | default('', true) | holdfast.sso.addition_errors(groups=groups, looks=_sso_looks) + _sso_group_faults }}"

# The replacement of the CA, in the step sso_ca_to (playbook rotate_ca.yml). The other variables _sso_ca_* come from the role pki.
_sso_ca_goes_on: >-
  {{ sso_ca_to | holdfast.sso.ca_step_is_due(
       step=_sso_ca_step, undo=sso_ca_undo | default(false) | bool, drop=sso_ca_drop | default(false) | bool, renew=_sso_ca_is_due) }}
_sso_ca_is_due: "{{ _sso_ca_step == '' and (sso_ca_rotate | default('', true) == 'now' or _sso_ca_days_left | int < sso_ca_renew_days | int) }}"
_sso_ca_days_left: >-
  {{ ((_sso_ca_info.ca.not_after | ansible.builtin.to_datetime('%Y%m%d%H%M%SZ')) - now(utc=true).replace(tzinfo=none)).days }}
# The properties that the certificate of each server must have before the step.
_sso_ca_before:
  trust: "{{ {'authorities': _sso_ca_hashes} }}"
  issue: "{{ {'authorities': _sso_ca_hashes} }}"
  drop: "{{ {'authorities': _sso_ca_hashes, 'issuer': _sso_ca_hash[_sso_ca_issuer]} }}"
  undone: "{{ {'authorities': _sso_ca_hashes, 'issuer': _sso_ca_hash[_sso_ca_issuer]} }}"
_sso_ca_refusals: >-
  {{ sso_ca_to | holdfast.sso.ca_step_errors(
       groups=groups, looks=_sso_looks, certificate=_sso_ca_before[sso_ca_to] if sso_certificate_source == 'environment_ca' else {},
       source=sso_certificate_source, engine=sso_database_engine,
       database_trusts=sso_ca_database_trusts | default(false) | bool, new_ca=_sso_pki_dir ~ '/ca-new.pem') + _sso_group_faults }}

# The platforms for which a wheelhouse is built: one for each kind of host in the play.
_sso_python: "{{ ansible_facts['python']['version']['major'] }}.{{ ansible_facts['python']['version']['minor'] }}"
_sso_platform: "{{ _sso_python }} {{ ansible_facts['architecture'] }}"
_sso_platforms: >-
  {%- set found = [] -%}
  {%- for facts in ansible_play_hosts | map('extract', hostvars, 'ansible_facts') -%}
  {%- set _ = found.append(facts.python.version.major ~ '.' ~ facts.python.version.minor ~ ' ' ~ facts.architecture) -%}
  {%- endfor -%}
  {{ found | unique | sort }}
_sso_wheels: "{{ (__sso_wheelhouses.results | selectattr('item', 'equalto', _sso_platform) | first).stdout | from_json }}"
_sso_home: "{{ _sso_root }}/{{ _sso_wheels.directory }}"
# This file marks a complete installation.
_sso_marker: "{{ _sso_home }}/.wheelhouse"
_sso_is_installed: "{{ __sso_versions.stdout_lines[0] == 'from ' ~ _sso_wheels.sha256 }}"

_sso_tls_query: "sslmode=verify-full&sslrootcert={{ _sso_etc }}/tls/ca.pem&sslcert={{ _sso_etc }}/tls/server.pem&sslkey={{ _sso_etc }}/tls/server.key"
_sso_database_urls:
  sqlite: "sqlite:///{{ _sso_state }}/sso.db"
  postgresql: "postgresql+psycopg://ssod@{{ _sso_database_host | holdfast.sso.host_port(sso_database_port | int) }}/sso?{{ _sso_tls_query }}"
  external: "{{ sso_database_url | default('', true) }}"
