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
_sso_unit: /etc/systemd/system/ssod.service
_sso_logrotate: /etc/logrotate.d/ssod
_sso_server_keys_file: "{{ _sso_etc }}/tls/server-keys"
_sso_selinux_module: "{{ lookup('ansible.builtin.file', 'holdfast.cil') }}"

# A change of these files needs a restart of ssod. Each version has its own.
_sso_files:
  - {src: ssod.toml.j2, dest: "{{ _sso_config }}", mode: "0640", owner: root, group: "{{ _sso_user }}", read_by: ssod}
  - {src: ssod.service.j2, dest: "{{ _sso_unit }}", mode: "0644", owner: root, group: root, read_by: ssod}
_sso_other_files:
  - {src: sealing.conf.j2, dest: "{{ _sso_sealing_dropin }}", mode: "0644", owner: root, group: root, read_by: systemd}
  - {src: logrotate.j2, dest: "{{ _sso_logrotate }}", mode: "0644", owner: root, group: root, read_by: logrotate}
_sso_all_files: "{{ _sso_other_files + _sso_files }}"
_sso_fingerprints: >-
  {{ '_server.restart.fingerprints' | holdfast.sso._decide(
       config=_sso_config,
       read_at_start=[_sso_current ~ '/.wheelhouse', _sso_unit] + _sso_sealing_wanted | reject('eq', _sso_sealing_file) | list,
       read_at_reload=[_sso_etc ~ '/tls/ca.pem', _sso_etc ~ '/tls/server.key', _sso_etc ~ '/tls/server.pem']) }}
# Check mode writes nothing. These results say whether it would write a file that needs a restart.
_sso_written: [_sso_plan, __sso_sealing, __sso_sealing_pin, __sso_sealing_token]

# The unit creates its directory for state at its first start, but an SQLite database must be in it before that.
_sso_directories:
  - {dest: "{{ _sso_root }}", mode: "0755", owner: root, group: root}
  - {dest: "{{ _sso_etc }}", mode: "0755", owner: root, group: root}
  - {dest: "{{ _sso_etc }}/tls", mode: "0755", owner: root, group: root}
  - {dest: "{{ _sso_sealing_dropin | dirname }}", mode: "0755", owner: root, group: root}
  - {dest: "{{ _sso_state }}", mode: "0700", owner: "{{ _sso_user }}", group: "{{ _sso_user }}"}
# Enterprise Linux lacks the parent of sso_backup_host_dir. If Ansible made both at once, the parent would belong to the operator.
_sso_backups_parent: {dest: /var/backups, mode: "0755", owner: root, group: root}

# A credential of systemd is bound to its name. Each kind of key has its own name, because two kinds exist while one replaces the other.
_sso_sealing_name: "{{ 'sealing-key' if sso_sealing_with_key == 'auto' else 'sealing-key-' ~ sso_sealing_with_key }}"
_sso_sealing_key: "{{ _sso_etc }}/{{ _sso_sealing_name }}.cred"
_sso_sealing_pin: /etc/ssod/sealing-pin.cred
_sso_sealing_token: /etc/ssod/token.toml
_sso_sealing_file: /var/lib/ssod/sealing.key
_sso_sealing_dropin: /etc/systemd/system/ssod.service.d/sealing.conf
# All keys that systemd-creds may have left on a host.
_sso_sealing_keys: [/etc/ssod/sealing-key.cred, /etc/ssod/sealing-key-host.cred, /etc/ssod/sealing-key-tpm2.cred, /etc/ssod/sealing-key-host+tpm2.cred]
# For each kind of sealing: the name that ssod gives to its key, and its files.
_sso_sealing_names: {systemd-creds: "{{ _sso_sealing_name }}", pkcs11: pkcs11, file: file}
_sso_sealing_parts:
  systemd-creds: ["{{ _sso_sealing_key }}"]
  pkcs11: ["{{ _sso_sealing_token }}", "{{ _sso_sealing_pin }}"]
  file: ["{{ _sso_sealing_file }}"]
_sso_sealing_wanted: "{{ _sso_sealing_parts[sso_sealing_provider] }}"
# The files of other kinds on this host. The unit loads them until the copy is sealed with the new key.
_sso_sealing_previous: >-
  {{ (_sso_sealing_keys + [_sso_sealing_pin, _sso_sealing_token, _sso_sealing_file]) | reject('in', _sso_sealing_wanted)
     | select('in', __sso_state.host.files) }}

# The inventory may be out of date. tasks/install/plan.yml records why a server keeps what a master needs.
_sso_may_become_master: "{{ sso_may_become_master | bool or _sso_reason_to_keep | default('') != '' }}"

_sso_snapshot_key: /etc/ssod/snapshot-key.json
_sso_rclone_config: /etc/ssod/rclone.conf
_sso_rclone_directory: /etc/ssod/rclone.d
_sso_rclone_programs: [/usr/bin/rclone, /usr/local/bin/rclone]
_sso_rclone_source: "{{ sso_snapshot_rclone_config | holdfast.sso.full_path }}"
# The places to which this server writes, and the files for snapshots that it has and does not need.
_sso_takes_snapshots: "{{ sso_snapshots | bool and _sso_may_become_master }}"
_sso_own_places: "{{ sso_snapshot_places | holdfast.sso.snapshot_places | map(attribute='path') | list if _sso_takes_snapshots else [] }}"
_sso_snapshot_directories: "{{ _sso_own_places | select('abs') | list }}"
_sso_snapshot_remotes: "{{ _sso_own_places | reject('abs') | list }}"
_sso_snapshot_leftovers: >-
  {{ (([] if _sso_takes_snapshots else [_sso_snapshot_key]) + ([] if _sso_snapshot_remotes else [_sso_rclone_config, _sso_rclone_directory]))
     | select('in', __sso_state.host.files) | list }}

# The environment's CA marks the certificates of ssod. Without that CA or its key, the servers need a list of keys instead.
_sso_lists_server_keys: >-
  {{ sso_certificate_source | default('environment_ca') == 'files' or sso_ca_key_is_lost | default(false) | bool
     or _sso_server_keys_file in (__sso_found | default({})).stdout | default('') }}

_sso_database_host: >-
  {{ sso_database_host | default('', true)
     or (sso_database_address | split('/') | first if sso_topology == 'database_cluster' and sso_database_address | default('', true)
         else hostvars[groups['sso_database'][0]].ansible_host | default(groups['sso_database'][0]) if groups['sso_database'] | default([])
         else '') }}
_sso_wanted_addresses:
  address: "{{ sso_address | string }}"
  listen: "{{ sso_listen | string }}"
  database: "{{ _sso_database_host | holdfast.sso.host_port(sso_database_port | int) if sso_database_engine == 'postgresql' else '' }}"
_sso_tls_query: "sslmode=verify-full&sslrootcert={{ _sso_etc }}/tls/ca.pem&sslcert={{ _sso_etc }}/tls/server.pem&sslkey={{ _sso_etc }}/tls/server.key"
_sso_database_urls:
  sqlite: "sqlite:///{{ _sso_state }}/sso.db"
  postgresql: "postgresql+psycopg://ssod@{{ _sso_database_host | holdfast.sso.host_port(sso_database_port | int) }}/sso?{{ _sso_tls_query }}"
  external: "{{ sso_database_url | default('', true) }}"

# A host with one of these files is set up: as a server, for the database, for monitoring, or as a quorum device.
_sso_signs_of_set_up:
  - "{{ _sso_config }}"
  - /etc/postgresql/tls/ca.pem
  - "{{ sso_monitoring_directory | default('/etc/prometheus/holdfast') }}/rules.yml"
  - "/etc/corosync/qnetd/nssdb/cluster-{{ sso_cluster_name | default(sso_environment) }}.crt"
# site.yml runs the role client on a server that has this unit, even if the server has no deliveries any more.
_sso_delivery_unit: /etc/systemd/system/holdfast-deliver.service
_sso_checked_files: "{{ _sso_rclone_programs + _sso_signs_of_set_up + [_sso_delivery_unit] }}"

# The options of the module host_state.
_sso_state_to_read:
  root: "{{ _sso_root }}"
  hashed: "{{ _sso_all_files | map(attribute='dest') | product(['', '.next']) | map('join') + [_sso_sealing_token] }}"
  listed: >-
    {{ _sso_sealing_keys + [_sso_sealing_pin, _sso_sealing_file, _sso_snapshot_key, _sso_rclone_config, _sso_rclone_directory] + _sso_checked_files
       + (_sso_directories + [_sso_backups_parent]) | map(attribute='dest') }}
  accounts: ["{{ _sso_user }}", "{{ sso_operator }}"]
  pin_file: "{{ sso_sealing_pin_file | default('', true) }}"
  fingerprints: "{{ _sso_fingerprints }}"
_sso_database_to_read:
  database_url: "{{ _sso_database_urls[sso_database_engine] | default('') }}"
  database_password_file: "{{ sso_database_password_file | default('', true) }}"
_sso_own_ports: >-
  {{ {'address': sso_address | string if 'sso_servers' in group_names else '', 'port': sso_port | int, 'topology': sso_topology | string,
      'engine': sso_database_engine | string, 'database_host': _sso_database_host | string if 'sso_servers' in group_names else '',
      'database_port': sso_database_port | int} if sso_check_ports | bool else {} }}

# Short names for the results of tasks. _sso_infos has the answer of each host.
_sso_platform: "{{ __sso_state.host.platform }}"
_sso_wheels: "{{ _sso_installation.wheels }}"
_sso_home: "{{ _sso_installed_in }}"
_sso_infos: "{{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__sso_info') | map('default', {}))) }}"
_sso_left_out: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort }}"

# What playbooks and other roles pass to this one.
_sso_is_checked: false         # site.yml has run tasks/environment.yml
_sso_tests_ports: false        # tasks/check/platform.yml tests the ports too
_sso_is_scratch: false         # the role recovery installs a temporary ssod
_sso_installs_client: false    # the role client installs ssoctl, without the packages of ssod
_sso_restores_database: false  # restore_database.yml has not filled the database yet
_sso_awaits_restore: false     # recover.yml enrols the servers later, when it has restored the master secret
_sso_refusal_heading: refused  # only a playbook knows whether nothing was changed before a check
_sso_is_added: "{{ sso_new_server | default('', true) != '' }}"
_sso_possible_signers: "{{ '_model.signers.possible_signers' | holdfast.sso._decide(servers=groups['sso_servers'], hostvars=hostvars) }}"

# Files on the control node.
_sso_store_file: "{{ sso_store_file | holdfast.sso.full_path }}"
_sso_original_files: "{{ sso_original_files | holdfast.sso.as_list | map('holdfast.sso.full_path') | list }}"
_sso_original_accounts: "{{ sso_original_accounts | holdfast.sso.full_path }}"
_sso_original_options: "{{ sso_original_options | holdfast.sso.as_dict }}"
