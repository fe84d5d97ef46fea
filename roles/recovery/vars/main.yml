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
_sso_output_is_yaml: "{{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default') == 'yaml' }}"

# Files here are in memory, so a reboot deletes them even if a killed run has left them (see vars/main.yml of the role master).
_sso_memory: /dev/shm
_sso_credentials_on_host: /run/holdfast-proof
_sso_scratch: /var/cache/holdfast-proof
_sso_proof_unit: holdfast-proof

_sso_secret_protection: "{{ 'recipients' if sso_backup_identity_file | default('', true) or sso_backup_share_files else 'passphrase' }}"
# The option with which ssoctl opens the backup, and the files on the control node for this option. They depend on what opens the backup:
# a passphrase, shares, or an age identity (a private key).
_sso_opener: "--{{ 'passphrase' if _sso_secret_protection == 'passphrase' else 'share' if sso_backup_share_files else 'identity' }}-file"
_sso_opener_files: >-
  {{ [sso_backup_passphrase_file] | map('holdfast.sso.full_path') | list if _sso_secret_protection == 'passphrase'
     else (sso_backup_share_files | holdfast.sso.as_list or [sso_backup_identity_file | default('', true)]) | map('holdfast.sso.full_path') | list }}
_sso_openers: "{{ ['opener-'] | product(range(_sso_opener_files | length)) | map('join') | list }}"
_sso_openers_missing: "{{ _sso_opener_files | reject('ansible.builtin.file') | list }}"
_sso_openers_next: >-
  {{ 'what opens the backup is not on this control node: '
     ~ (_sso_openers_missing | select | join(', ') or 'set sso_backup_identity_file or sso_backup_share_files') }}

# The backups of the master secret on the control node, newest last.
_sso_secret_backups: "{{ _sso_abouts | holdfast.sso.secret_backups(query('ansible.builtin.file', *_sso_abouts)) }}"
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
_sso_proof_input: "{{ _sso_fetched.file if _sso_proved_engine == 'snapshot' else _sso_scratch ~ '/dump' }}"

# What `ssoctl snapshot fetch` has said about the snapshot in the scratch place. Empty if it has refused.
_sso_fetched: "{{ __sso_snapshot_fetch.stdout | from_json if __sso_snapshot_fetch.rc == 0 else {} }}"
_sso_snapshot_dir: "{{ _sso_state }}/snapshots"
_sso_rclone_config: "{{ sso_snapshot_rclone_config | holdfast.sso.full_path }}"

# Variables of the drill. A drill sets up no new hosts, so it estimates their setup time from the last real recovery.
_sso_newline: "\n"
_sso_drill_report_dir: "{{ sso_drill_report_dir | default(_sso_environment_backup_dir ~ '/drills', true) | holdfast.sso.full_path }}"
_sso_drill_report: "{{ _sso_drill_report_dir }}/{{ _sso_drilled_at | regex_replace('[-:]', '') }}"
_sso_recoveries_dir: "{{ _sso_environment_backup_dir }}/recoveries"
_sso_recoveries: "{{ query('ansible.builtin.fileglob', _sso_recoveries_dir ~ '/*.json') | sort if _sso_recoveries_dir is directory else [] }}"
_sso_drill_proof: "{{ _sso_proof.proof | default(none) if not _sso_faults else none }}"
_sso_drill_seconds: "{{ {'carry': _sso_carried_seconds | float} | combine(_sso_proof.seconds) if _sso_drill_proof else {} }}"
# Without sso_snapshot, the drill tests the dump too. A snapshot is nearly always newer, so a drill of only the newer one would never test a dump.
_sso_drills_dump: "{{ sso_snapshot in ['', 'none'] and (_sso_pair_directory != '' or _sso_choice.source == '') }}"
_sso_drill_faults: "{{ _sso_dump_test.faults | default([]) + _sso_snapshot_test.faults | default([]) }}"
_sso_drilled_files: "{{ 'its newest files' if sso_snapshot in ['', 'none'] else sso_snapshot }}"
_sso_first_test: "{{ _sso_dump_test or _sso_snapshot_test }}"
_sso_report:
  format: holdfast drill 1
  date: "{{ _sso_drilled_at }}"
  environment: "{{ sso_environment }}"
  ok: "{{ _sso_drill_faults | length == 0 }}"
  faults: "{{ _sso_drill_faults }}"
  host: "{{ inventory_hostname }}"
  database: "{{ _sso_first_test.database }}"
  secret: "{{ _sso_first_test.secret }}"
  proved: "{{ _sso_first_test.proved }}"
  seconds: "{{ _sso_first_test.seconds }}"
  snapshot: "{{ _sso_snapshot_test or none }}"
  recovery_seconds:
    files: "{{ (_sso_first_test.seconds.values() | sum) | round(1) if _sso_first_test.proved else none }}"
    hosts: "{{ (lookup('ansible.builtin.file', _sso_recoveries | last) | from_json).seconds if _sso_recoveries else none }}"

# Variables of the recovery. First, every new host stores the SHA-256 of the dump, which shows which recovery the host belongs to.
# A recovery from a snapshot first unpacks it to the control node. A place soon has newer snapshots, so a later run finds the files by its argument.
_sso_recover_snapshot: "{{ sso_recover_snapshot | default('', true) }}"
_sso_unpacked_dir: "{{ _sso_recoveries_dir }}/{{ _sso_recover_snapshot | holdfast.sso.snapshot_recovery_id }}"
_sso_recover_dump: "{{ _sso_unpacked_dir ~ '/database.sqlite' if _sso_recover_snapshot else sso_recover_dump | default('', true) | holdfast.sso.full_path }}"
_sso_recover_secret: "{{ _sso_unpacked_dir ~ '/secret.age' if _sso_recover_snapshot else sso_recover_secret | default('', true) | holdfast.sso.full_path }}"
_sso_recover_sha256: "{{ (__sso_recovered_dump.stat | default({})).checksum | default('') }}"
_sso_recovery_mark: /var/lib/holdfast-recovery
_sso_recovery_note: /var/lib/holdfast-recovery.json
_sso_recovered_place: "{{ (groups['sso_database'] | default([], true) or groups['sso_servers']) | first }}"
_sso_recovered_master: "{{ (groups['sso_master'] | default([]) or groups['sso_servers'] | default([])) | first | default('') }}"
# The version of the PostgreSQL that has the SSO database, or of the one that would be installed. 0 if it is not known.
_sso_restoring_version: "{{ hostvars[_sso_recovered_place].__sso_restoring.stdout_lines | default([]) | last | default(0) | int }}"
_sso_recovery_refusals: >-
  {{ _sso_recover_dump | holdfast.sso.recovery_errors(
       kind=__sso_dump_kind.stdout | default(''), sha256=_sso_recover_sha256,
       secret=_sso_recover_secret, opener_fault=_sso_openers_next if _sso_openers_missing else '',
       groups=groups, topology=sso_topology, engine=sso_database_engine, version=_sso_restoring_version | int, holds=_sso_holding,
       snapshot=_sso_recover_snapshot, rclone_config=_sso_rclone_config,
       has_files=(sso_recover_dump | default('') or sso_recover_secret | default('')) is truthy) }}
# The parts of an environment that each host has already.
_sso_holding: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, ['__sso_holds', 'stdout_lines']) | map('default', []))) }}

# Variables of the restore of the database. A proof checks its dump against the ledgers, if the run has read some.
_sso_ledgers: "{{ __sso_ledgers.results | holdfast.sso._join_ledgers if __sso_ledgers.results is defined else '' }}"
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

# The command and options that open the restored database. The database has a temporary name until it is ready for the new servers. In
# PostgreSQL, ssod owns everything in it.
_sso_opening: "{{ _sso_in_unit + ['/bin/sh', '-c'] }}"
# Only the shell inside the unit knows the directory of the credentials.
_sso_words: >-
  "$0" "$@" --json {{ _sso_scratch }}/secret.age
  {{ [_sso_opener ~ ' "$CREDENTIALS_DIRECTORY"/'] | product(_sso_openers) | map('join') | join(' ') }}
_sso_opened_with: ["--database", "{{ _sso_engine.url }}"]
_sso_postgresql_url: "postgresql+psycopg://postgres@/sso_recovery?host=/run/postgresql&port={{ _sso_cluster.port | default('') }}&options=-c%20role%3Dssod"
_sso_psql: "runuser -u postgres -- psql --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --port={{ _sso_cluster.port | default('') }}"
_sso_recovery_locale: >-
  LOCALE 'C'{{ ' LOCALE_PROVIDER libc' if _sso_cluster.version | default(0) | int >= 15 else '' }}
# The dump of an external database can have its tables in any schema. The servers look for them in `public`.
_sso_move_to_public: |
  DO $$
  DECLARE
    schemas name[] := ARRAY(SELECT schemaname FROM pg_tables WHERE tablename = 'master_key');
  BEGIN
    IF cardinality(schemas) > 1 THEN
      RAISE 'the dump has several environments, in the schemas %: dump one of them with pg_dump --schema', schemas;
    END IF;
    IF schemas[1] <> 'public' THEN
      DROP SCHEMA IF EXISTS public CASCADE;
      EXECUTE format('ALTER SCHEMA %I RENAME TO public', schemas[1]);
      IF to_regproc('public.ssod_note_roster') IS NOT NULL THEN
        ALTER FUNCTION public.ssod_note_roster() SET search_path = public;
      END IF;
    END IF;
  END $$
# Servers that sign rights have signed their own enrolments, or the switch of SSO.
_sso_count_signatures: SELECT (SELECT count(signature) FROM server) + (SELECT count(signature) FROM environment)
_sso_engines:
  postgresql:
    user: postgres
    properties: []
    url: "{{ _sso_postgresql_url }}"
    present: >-
      {{ _sso_psql }} --dbname=sso --command="SELECT 'recovered' WHERE to_regclass('environment') IS NOT NULL"
    signed: "{{ _sso_psql }} --dbname=sso_recovery --command='{{ _sso_count_signatures }}'"
    restore: |
      {{ _sso_psql }} --dbname=postgres --command='DROP DATABASE IF EXISTS sso_recovery WITH (FORCE)'
      {{ _sso_psql }} --dbname=postgres --command="CREATE DATABASE sso_recovery OWNER ssod TEMPLATE template0 ENCODING 'UTF8' {{ _sso_recovery_locale }}"
      {{ _sso_psql }} --dbname=postgres --command='REVOKE ALL ON DATABASE sso_recovery FROM PUBLIC'
      {% if __sso_dump_kind.stdout | default('') == 'sqlite' %}
      # Even to read a database, SQLite may have to write files beside it.
      install --directory --owner=postgres --mode=0700 {{ _sso_scratch }}/sqlite
      install --owner=postgres --mode=0600 {{ _sso_scratch }}/dump {{ _sso_scratch }}/sqlite/dump
      runuser -u postgres -- {{ _sso_prover | default('') }} database copy {{ _sso_scratch }}/sqlite/dump --database '{{ _sso_postgresql_url }}'
      {% else %}
      runuser -u postgres -- pg_restore --port={{ _sso_cluster.port | default('') }} --dbname=sso_recovery --role=ssod --no-owner \
        --no-privileges --exit-on-error --single-transaction <{{ _sso_scratch }}/dump
      {{ _sso_psql }} --dbname=sso_recovery --command={{ _sso_move_to_public | quote }}
      {% endif %}
    # If this is interrupted between the two commands, there is no SSO database, and the next run starts the recovery again.
    publish: |
      {{ _sso_psql }} --dbname=postgres --command='DROP DATABASE IF EXISTS sso'
      {{ _sso_psql }} --dbname=postgres --command='ALTER DATABASE sso_recovery RENAME TO sso'
  sqlite:
    user: "{{ _sso_user }}"
    properties: ["ReadWritePaths={{ _sso_state }}"]
    url: "sqlite:///{{ _sso_state }}/sso.db.recovery"
    present: "{ [ ! -e {{ _sso_state }}/sso.db ] || echo recovered; }"
    signed: >-
      runuser -u {{ _sso_user }} -- /opt/ssod/current/bin/python -I -c
      'import sqlite3, sys; db = sqlite3.connect(sys.argv[1]); print(*db.execute(sys.argv[2]).fetchone()); db.close()'
      {{ _sso_state }}/sso.db.recovery '{{ _sso_count_signatures }}'
    restore: |
      install --directory --owner={{ _sso_user }} --group={{ _sso_user }} --mode=0700 {{ _sso_state }}
      rm -f {{ _sso_state }}/sso.db.recovery*
      install --owner={{ _sso_user }} --group={{ _sso_user }} --mode=0600 {{ _sso_scratch }}/dump {{ _sso_state }}/sso.db.recovery
    # When the last process closes the database, it moves the changes from the journal (the -wal file) into the database file. Refuse to
    # continue if there still is a journal, because its changes would be lost.
    publish: |
      [ ! -s {{ _sso_state }}/sso.db.recovery-wal ]
      rm -f {{ _sso_state }}/sso.db.recovery-*
      sync {{ _sso_state }}/sso.db.recovery
      mv {{ _sso_state }}/sso.db.recovery {{ _sso_state }}/sso.db
