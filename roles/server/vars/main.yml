---
_sso_user: ssod
_sso_administrators_group: sso-admins
_sso_root: /opt/ssod
_sso_current: /opt/ssod/current
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_ssoctl_links: "{{ _sso_os.ssoctl_links }}"
_sso_etc: /etc/ssod
_sso_config: /etc/ssod/ssod.toml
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
     | select('in', __sso_state.host.files) }}
# The old keys that the unit still loads.
_sso_sealing_left: "{{ _sso_sealing_previous }}"

# Whether this server belongs to a Pacemaker cluster. The cluster then decides whether the server is the master.
_sso_is_member: "{{ sso_topology != 'standby_promotion' and inventory_hostname in groups['sso_cluster'] | default([]) }}"
# The hosts that can take over, in this order, and how many of them come before this one. Plain servers never take over.
_sso_takeover_order: "{{ groups['sso_master'] | default([]) + groups['sso_standbys'] | default([]) }}"
_sso_takeover_rank: "{{ _sso_takeover_order.index(inventory_hostname) if inventory_hostname in _sso_takeover_order else _sso_takeover_order | length }}"

# A change of these files needs a restart of ssod. Each version has its own.
_sso_files:
  - {src: ssod.toml.j2, dest: "{{ _sso_config }}", mode: "0640", owner: root, group: "{{ _sso_user }}", read_by: ssod}
  - {src: ssod.service.j2, dest: /etc/systemd/system/ssod.service, mode: "0644", owner: root, group: root, read_by: ssod}
_sso_other_files:
  - {src: sealing.conf.j2, dest: "{{ _sso_sealing_dropin }}", mode: "0644", owner: root, group: root, read_by: systemd}
  - {src: logrotate.j2, dest: "{{ _sso_logrotate }}", mode: "0644", owner: root, group: root, read_by: logrotate}
_sso_all_files: "{{ _sso_other_files + _sso_files }}"
# The unit creates its directory for state at its first start, but an SQLite database must be in it before that.
_sso_directories:
  - {dest: "{{ _sso_etc }}/tls", mode: "0755", owner: root, group: root}
  - {dest: "{{ _sso_sealing_dropin | dirname }}", mode: "0755", owner: root, group: root}
  - {dest: "{{ _sso_state }}", mode: "0700", owner: "{{ _sso_user }}", group: "{{ _sso_user }}"}
# Enterprise Linux lacks the parent of sso_backup_host_dir. If Ansible made both at once, the parent would belong to the operator.
_sso_backups_parent: {dest: /var/backups, mode: "0755", owner: root, group: root}
_sso_wheels: "{{ _sso_installation.wheels }}"
_sso_home: "{{ _sso_installed_in }}"
_sso_enrolment: {name: "{{ inventory_hostname }}", address: "{{ sso_address }}", may_become_master: "{{ sso_may_become_master | bool }}"}
# Run the new version's own command, as the user of ssod, because this user must own the file of an SQLite database.
_sso_migrate: >-
  {{ ['runuser', '-u', _sso_user, '--', 'sh', '-c', 'umask 077; exec "$@"', 'sh', _sso_home ~ '/bin/ssoctl', 'database', 'migrate', '--config',
      _sso_config if _sso_installation.is_current or ansible_check_mode else _sso_config ~ '.next']
     + (['--existing'] if 'ledger' in _sso_surveyed | map(attribute='host.parts', default=[]) | flatten else []) }}
# What tasks/environment.yml has found on all hosts. The host that migrates may be new, and know nothing of the environment.
_sso_surveyed: "{{ _sso_infos.values() | list + __sso_others.results | default([]) }}"
_sso_logrotate: /etc/logrotate.d/ssod

_sso_snapshot_key: "{{ _sso_etc }}/snapshot-key.json"
_sso_rclone_config: "{{ _sso_etc }}/rclone.conf"
_sso_rclone_directory: "{{ _sso_etc }}/rclone.d"
_sso_rclone_source: "{{ sso_snapshot_rclone_config | holdfast.sso.full_path }}"
_sso_takes_snapshots: "{{ sso_snapshots | bool and sso_may_become_master | bool }}"
_sso_snapshot_places: "{{ sso_snapshot_places | holdfast.sso.snapshot_places }}"
_sso_snapshot_directories: "{{ _sso_snapshot_places | map(attribute='path') | select('abs') | list if _sso_takes_snapshots else [] }}"
_sso_needs_rclone: "{{ _sso_takes_snapshots and _sso_snapshot_places | length > _sso_snapshot_directories | length }}"
_sso_rclone_programs: [/usr/bin/rclone, /usr/local/bin/rclone]
_sso_snapshot_leftovers: >-
  {{ (([] if _sso_takes_snapshots else [_sso_snapshot_key]) + ([] if _sso_needs_rclone else [_sso_rclone_config, _sso_rclone_directory]))
     | select('in', __sso_state.host.files) }}
_sso_has_snapshot_work: "{{ (_sso_takes_snapshots and _sso_snapshot_places | length > 0) or _sso_snapshot_leftovers | length > 0 }}"

_sso_server_keys_file: "{{ _sso_etc }}/tls/server-keys"
_sso_has_own_certificates: "{{ sso_certificate_source | default('environment_ca') == 'files' }}"
# The environment's CA marks the certificates of ssod. Without that CA or its key, the servers need a list of keys instead.
_sso_lists_server_keys: >-
  {{ _sso_has_own_certificates or sso_ca_key_is_lost | default(false) | bool or _sso_server_keys_file in (__sso_found | default({})).stdout | default('') }}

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

# The options of the module host_state, and the platform that it has found.
_sso_state_to_read:
  root: "{{ _sso_root }}"
  hashed: "{{ _sso_all_files | map(attribute='dest') | product(['', '.next']) | map('join') + [_sso_sealing_token] }}"
  listed: >-
    {{ _sso_sealing_keys + [_sso_sealing_pin, _sso_sealing_file, _sso_snapshot_key, _sso_rclone_config, _sso_rclone_directory] + _sso_checked_files
       + (_sso_directories + [_sso_backups_parent]) | map(attribute='dest') }}
  accounts: ["{{ _sso_user }}", "{{ sso_operator }}"]
  pin_file: "{{ sso_sealing_pin_file | default('', true) }}"
  fingerprints:
    start: {command: "{{ _sso_fingerprint_at_start }}", stamp: "{{ _sso_stamp_of_start }}"}
    reload: {command: "{{ _sso_fingerprint_at_reload }}", stamp: "{{ _sso_stamp_of_reload }}"}
_sso_database_to_read:
  database_url: "{{ _sso_database_urls[sso_database_engine] | default('') }}"
  database_password_file: "{{ sso_database_password_file | default('', true) }}"
_sso_platform: "{{ __sso_state.host.platform }}"
_sso_own_ports: >-
  {{ {'address': sso_address | string if 'sso_servers' in group_names else '', 'port': sso_port | int, 'topology': sso_topology | string,
      'engine': sso_database_engine | string, 'database_host': _sso_database_host | string if 'sso_servers' in group_names else '',
      'database_port': sso_database_port | int} if sso_check_ports | bool else {} }}
_sso_tests_ports: false
_sso_selinux_module: "{{ lookup('ansible.builtin.file', 'holdfast.cil') }}"

# A host with one of these files is set up: as a server, for the database, for monitoring, or as a quorum device.
_sso_signs_of_set_up:
  - "{{ _sso_config }}"
  - /etc/postgresql/tls/ca.pem
  - "{{ sso_monitoring_directory | default('/etc/prometheus/holdfast') }}/rules.yml"
  - "/etc/corosync/qnetd/nssdb/cluster-{{ sso_cluster_name | default(sso_environment) }}.crt"
_sso_checked_files: "{{ _sso_rclone_programs + _sso_signs_of_set_up }}"
_sso_is_set_up: "{{ _sso_signs_of_set_up | intersect(_sso_found_host.files | default({})) | length > 0 }}"

# What each host records in _sso_checked about _sso_found_host, and what follows from the records of all hosts.
_sso_host_check:
  errors: >-
    {{ _sso_found_host.platform | holdfast.sso.platform_errors(
         name=inventory_hostname, group_names=group_names, installs_prometheus=sso_monitoring_install | default(true) | bool,
         is_set_up=_sso_is_set_up, lacks_rclone=_sso_needs_rclone and not _sso_rclone_programs | intersect(_sso_found_host.files | default({})),
         postgresql_versions=_sso_found_host.postgresql | default([]) | map(attribute='version')
                             if 'sso_database' in group_names and sso_database_engine == 'postgresql' else []) }}
  warnings: >-
    {{ _sso_found_host.platform | holdfast.sso.platform_warnings(
         inventory_hostname, sso_manage_selinux is defined, is_server='sso_servers' in group_names, is_set_up=_sso_is_set_up) }}
  is_set_up: "{{ _sso_is_set_up }}"
  closed_ports: "{{ _sso_found_host.closed_ports | default([]) }}"
  has_firewalld: "{{ _sso_found_host.platform.has_firewalld | default(false) }}"
  opens_firewalld: "{{ _sso_found_host.platform.has_firewalld | default(false) and sso_firewalld_zone != '' }}"
_sso_checks_by_host: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '_sso_checked') | map('default', {}))) }}"
_sso_reachable_hosts: "{{ ansible_play_hosts }}"
# The same in a play of only servers. A database cluster works although a member is down.
_sso_running_servers: "{{ ansible_play_hosts }}"
_sso_needed_hosts: "{{ _sso_running_servers + (groups['sso_database'] | default([]) if sso_topology != 'database_cluster' else []) }}"
_sso_firewalls_are_open: false
_sso_closed_ports: "{{ _sso_checks_by_host | holdfast.sso.closed_ports(_sso_reachable_hosts, _sso_firewalls_are_open) }}"
_sso_host_errors: "{{ _sso_checks_by_host.values() | map(attribute='errors', default=[]) | flatten + _sso_closed_ports.errors }}"
_sso_host_warnings: "{{ _sso_closed_ports.warnings + _sso_checks_by_host.values() | map(attribute='warnings', default=[]) | flatten }}"

# Servers that need a restart, in this order. Check mode writes nothing, so it also counts the files that it would write.
_sso_outdated: "{{ ansible_play_batch | holdfast.sso.restart_order(hostvars, written=_sso_written if ansible_check_mode else []) }}"
_sso_written: [_sso_plan, __sso_sealing, __sso_sealing_pin, __sso_sealing_token]

_sso_possible_signers: "{{ groups['sso_servers'] | holdfast.sso.possible_signers(hostvars) }}"
_sso_signer_operator: "{{ hostvars[_sso_signer].sso_operator | default(sso_operator) }}"
# recover.yml sets these two. It enrols the servers and adopts rights later, when it has restored the master secret.
_sso_awaits_restore: false
_sso_starts_unchecked: false
# restore_database.yml sets this until it has filled the database.
_sso_restores_database: false

# site.yml has run tasks/environment.yml.
_sso_is_checked: false
# The role recovery installs a temporary ssod.
_sso_is_scratch: false
_sso_is_added: "{{ sso_new_server | default('', true) != '' }}"

_sso_database_host: >-
  {{ sso_database_host | default('', true)
     or (sso_database_address | split('/') | first if sso_topology == 'database_cluster' and sso_database_address | default('', true)
         else hostvars[groups['sso_database'][0]].ansible_host | default(groups['sso_database'][0]) if groups['sso_database'] | default([])
         else '') }}

# Why the inventory's groups do not give a complete list of servers.
_sso_group_errors: "{{ groups | holdfast.sso.environment_errors(sources=ansible_inventory_sources | default([], true)) }}"

# What tasks/ask_servers.yml or tasks/environment.yml found on each host, and a summary of it.
_sso_infos: "{{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__sso_info') | map('default', {}))) }}"
_sso_summary: "{{ _sso_infos | holdfast.sso.environment_summary(removed=sso_removed_server | default('', true), added=sso_new_server | default('', true)) }}"
_sso_answering: "{{ _sso_summary.answering }}"
_sso_environment_seen: "{{ _sso_summary.environment }}"
_sso_enrolled: "{{ _sso_summary.enrolled }}"
# The server that receives changes for the whole environment.
_sso_asked: "{{ _sso_summary.asked }}"
_sso_asked_operator: "{{ (hostvars[_sso_asked] | default({})).sso_operator | default(sso_operator) }}"
# Hosts that were dropped during the run. Hosts that --limit excludes do not count.
_sso_left_out: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort }}"
_sso_output_is_yaml: "{{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default') == 'yaml' }}"

# The replacement of the CA, in the step sso_ca_to (playbook rotate_ca.yml). The other variables _sso_ca_* come from the role pki.
_sso_ca_step_is_due: >-
  {{ sso_ca_to | holdfast.sso.ca_step_is_due(
       step=_sso_ca_step, undo=sso_ca_undo | default(false) | bool, drop=sso_ca_drop | default(false) | bool, renew=_sso_ca_is_due) }}
_sso_ca_is_due: "{{ _sso_ca_step == '' and (sso_ca_rotate | default('', true) == 'now' or _sso_ca_days_left | int < sso_ca_renew_days | int) }}"
_sso_ca_days_left: >-
  {{ ((_sso_ca_info.ca.not_after | ansible.builtin.to_datetime('%Y%m%d%H%M%SZ')) - now(utc=true).replace(tzinfo=none)).days }}

_sso_tls_query: "sslmode=verify-full&sslrootcert={{ _sso_etc }}/tls/ca.pem&sslcert={{ _sso_etc }}/tls/server.pem&sslkey={{ _sso_etc }}/tls/server.key"
_sso_database_urls:
  sqlite: "sqlite:///{{ _sso_state }}/sso.db"
  postgresql: "postgresql+psycopg://ssod@{{ _sso_database_host | holdfast.sso.host_port(sso_database_port | int) }}/sso?{{ _sso_tls_query }}"
  external: "{{ sso_database_url | default('', true) }}"

_sso_store_file: "{{ sso_store_file | holdfast.sso.full_path }}"
_sso_original_options: "{{ sso_original_options | holdfast.sso.as_dict }}"
_sso_original_files: "{{ sso_original_files | holdfast.sso.as_list | map('holdfast.sso.full_path') | list }}"
_sso_original_accounts: "{{ sso_original_accounts | holdfast.sso.full_path }}"
