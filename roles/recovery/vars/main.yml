---
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_config: /etc/ssod/ssod.toml
_sso_user: ssod
_sso_state: /var/lib/ssod
_sso_database: sso
_sso_dump_name: "{{ 'database.dump' if sso_database_engine == 'postgresql' else 'database.sqlite' }}"
_sso_environment_backup_dir: "{{ sso_environment_backup_dir | holdfast.sso.full_path }}"
# The variables of the host that has made the dump. backup_environment.yml puts this host into the group _sso_dumped.
_sso_dumped: "{{ hostvars[groups['_sso_dumped'] | default([inventory_hostname]) | first] }}"
_sso_backup_dir: "{{ sso_backup_dir | holdfast.sso.full_path }}"

# Files here are in memory, so that no disk keeps them.
_sso_credentials_on_host: /run/holdfast-proof
_sso_scratch: /var/cache/holdfast-proof
_sso_proof_unit: holdfast-proof

_sso_secret_protection: "{{ 'recipients' if sso_backup_identity_file | default('', true) or sso_backup_share_files else 'passphrase' }}"
# What opens the backup: a passphrase, shares, or an age identity. The tasks may set another protection first.
_sso_opener: >-
  {{ '_folder.openers.choose_openers' | holdfast.sso._decide(
       protection=_sso_secret_protection, passphrase_file=sso_backup_passphrase_file, share_files=sso_backup_share_files | holdfast.sso.as_list,
       identity_file=sso_backup_identity_file | default('', true)) }}
# The names of its files on the host.
_sso_openers: "{{ ['opener-'] | product(range(_sso_opener.files | length)) | map('join') | list }}"

# The backups of the master secret on the control node, newest last.
_sso_secret_backups: >-
  {{ '_recovery.checks.secret_backups' | holdfast.sso._decide(paths=_sso_abouts, contents=query('ansible.builtin.file', *_sso_abouts)) }}
# fileglob warns about a directory that does not exist.
_sso_abouts: "{{ query('ansible.builtin.fileglob', _sso_backup_dir ~ '/*.age.about.json') if _sso_backup_dir is directory else [] }}"

# The process that opens a backup runs in its own unit, without network and swap. It has a scratch directory on disk, with the encrypted
# backup. It gets the passphrase or key as credentials of systemd.
_sso_sandbox:
  - PrivateTmp=yes
  - PrivateNetwork=yes
  - PrivateDevices=yes
  - PrivateMounts=yes
  - ProtectSystem=strict
  - ProtectHome=yes
  - ProtectControlGroups=yes
  - ProtectKernelTunables=yes
  - ProtectKernelModules=yes
  - ProtectKernelLogs=yes
  - NoNewPrivileges=yes
  - RestrictAddressFamilies=AF_UNIX
  - RestrictSUIDSGID=yes
  - LimitCORE=0
  - MemorySwapMax=0
  - LimitMEMLOCK=infinity
  - KeyringMode=private
# SELinux lets systemd read files below /run, but not those in the scratch directory.
_sso_handed_over: >-
  {{ _sso_openers | zip(_sso_openers) | map('join', ':' ~ _sso_credentials_on_host ~ '/') | map('regex_replace', '^', 'LoadCredential=') | list }}
# Every unit of this role starts with this command, so that a drill and check mode meet the same obstacles as a recovery. The task sets
# _sso_unit_properties, and appends the program. It starts through env, because SELinux gives a unit that starts with a shell another domain.
_sso_in_unit: >-
  {{ ['systemd-run', '--wait', '--pipe', '--quiet', '--collect', '--unit=' ~ _sso_proof_unit]
     + (_sso_sandbox + _sso_handed_over + _sso_unit_properties) | map('regex_replace', '^', '--property=') | list + ['/usr/bin/env'] }}
# The real environment may be on the same host, so the proof gets no access to it.
_sso_proof_limits:
  - CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_CHOWN
  - "InaccessiblePaths=-/etc/ssod -/var/lib/ssod -/run/ssod -/etc/postgresql -/var/lib/postgresql -/var/lib/pgsql -/run/postgresql -/var/backups"
  - "BindReadOnlyPaths={{ _sso_scratch }}/passwd:/etc/passwd"
  - "ReadWritePaths=-{{ _sso_scratch }}/unpacked"
# The directory on the control node that gets the files of a proof. Usually there is none.
_sso_kept_in: ""
_sso_scratch_rclone: "{{ _sso_scratch }}/rclone/usr/bin"

# What `ssoctl snapshot fetch` has said about the snapshot in the scratch place. Empty if it has refused.
_sso_fetched: "{{ __sso_snapshot_fetch.stdout | from_json if __sso_snapshot_fetch.rc == 0 else {} }}"
_sso_rclone_config: "{{ sso_snapshot_rclone_config | holdfast.sso.full_path }}"

# The drill.
_sso_newline: "\n"
_sso_drill_report_dir: "{{ sso_drill_report_dir | default(_sso_environment_backup_dir ~ '/drills', true) | holdfast.sso.full_path }}"
_sso_drill_report: "{{ _sso_drill_report_dir }}/{{ _sso_drilled_at | regex_replace('[-:]', '') }}"
_sso_recoveries_dir: "{{ _sso_environment_backup_dir }}/recoveries"
_sso_drill_proof: "{{ _sso_proof.proof | default(none) if not _sso_drill_faults else none }}"
_sso_drill_seconds: "{{ {'carry': _sso_carried_seconds | float} | combine(_sso_proof.seconds) if _sso_drill_proof else {} }}"
_sso_drilled_files: "{{ 'its newest files' if sso_snapshot in ['', 'none'] else sso_snapshot }}"

# Variables of the recovery. First, every new host stores the SHA-256 of the dump, which shows which recovery the host belongs to.
# A recovery from a snapshot first unpacks it to the control node. A place soon has newer snapshots, so a later run finds the files by its argument.
_sso_recover_snapshot: "{{ sso_recover_snapshot | default('', true) }}"
_sso_unpacked_dir: "{{ _sso_recoveries_dir }}/{{ '_recovery.snapshot_source.snapshot_recovery_id' | holdfast.sso._decide(source=_sso_recover_snapshot) }}"
_sso_recover_dump: "{{ _sso_unpacked_dir ~ '/database.sqlite' if _sso_recover_snapshot else sso_recover_dump | default('', true) | holdfast.sso.full_path }}"
_sso_recover_secret: "{{ _sso_unpacked_dir ~ '/secret.age' if _sso_recover_snapshot else sso_recover_secret | default('', true) | holdfast.sso.full_path }}"
_sso_recover_sha256: "{{ (__sso_recovered_dump.stat | default({})).checksum | default('') }}"
_sso_recovery_mark: /var/lib/holdfast-recovery
_sso_recovery_note: /var/lib/holdfast-recovery.json
_sso_recovered_place: "{{ (groups['sso_database'] | default([], true) or groups['sso_servers']) | first }}"
_sso_recovered_master: "{{ (groups['sso_master'] | default([]) or groups['sso_servers'] | default([])) | first | default('') }}"
# The parts of an environment that each host has already.
_sso_holding: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, ['__sso_holds', 'stdout_lines']) | map('default', []))) }}

# Variables of the restore of the database. A proof checks its dump against the ledgers, if the run has read some.
_sso_ledgers: "{{ '_recovery.restore_plan.join_ledgers' | holdfast.sso._decide(slurped=__sso_ledgers.results) if __sso_ledgers.results is defined else '' }}"
_sso_restore_dir: "{{ _sso_recoveries_dir }}/restoring"
_sso_restore_staging: /var/cache/holdfast-restore
_sso_restore_note: /etc/ssod/restore.json
_sso_replaced_on_host: "{{ _sso_state }}/replaced"
_sso_replaced_files: "{{ __sso_replaced.files | map(attribute='path') | select('match', _sso_replaced_on_host ~ '/') | sort }}"
_sso_replaced_dir: "{{ _sso_environment_backup_dir }}/replaced"
_sso_restore_dump: "{{ sso_recover_dump | default('', true) | holdfast.sso.full_path }}"
# The note of this restore, and the servers of its data that have left the inventory.
_sso_restored: "{{ _sso_restore.note or _sso_new_note }}"
_sso_departed: "{{ _sso_restored.content.servers | difference(groups['sso_servers']) | sort }}"
_sso_restored_operator: "{{ hostvars[_sso_restored_master].sso_operator | default(sso_operator) }}"

# The command and options that open the restored database. The database has a temporary name until it is ready for the new servers.
_sso_opening: "{{ _sso_in_unit + ['/bin/sh', '-c'] }}"
# Only the shell inside the unit knows the directory of the credentials.
_sso_words: >-
  "$0" "$@" --json {{ _sso_scratch }}/secret.age
  {{ ['--' ~ _sso_opener.kind ~ '-file "$CREDENTIALS_DIRECTORY"/'] | product(_sso_openers) | map('join') | join(' ') }}
_sso_opened_with: ["--database", "{{ _sso_engine.url }}"]
_sso_adopts: "{{ sso_adopt_rights | default(false) | bool }}"
_sso_unsigned_reasons:
  - most rows of this database are not signed, so the servers would reject them
  - "if the old servers signed their rows, somebody has removed the signatures: use an older snapshot or dump"
  - if you trust this one, run this again with -e sso_adopt_rights=true, and read the list of adopted rights
