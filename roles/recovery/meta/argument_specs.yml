---
argument_specs:
  dump:
    short_description: Dump the SSO database to the control node
    description: First step of C(backup_environment.yml). Run it on the hosts of the SSO database.
    author: Holdfast maintainers
    options: &options
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_topology:
        description: How another server becomes the master. You can recover only to C(standby_promotion).
        type: str
        choices: [standby_promotion, cluster, database_cluster]
        default: standby_promotion
      sso_database_engine:
        description: Kind of the SSO database. By default C(postgresql) if group C(sso_database) has a host, else C(sqlite).
        type: str
        choices: [sqlite, postgresql, external]
      sso_control_dir:
        description:
          - Directory on the control node for the admin key, and for what the playbooks write (docs/operations/control-node.md).
          - By default C(~/.config/holdfast/ENVIRONMENT), where ENVIRONMENT is O(sso_environment).
        type: path
      sso_admin_key_file:
        description:
          - File on the control node with the admin key, which opens the environment's state and has the passphrase of the backups.
          - By default C(admin.key) in O(sso_control_dir).
        type: path
      sso_backup_dir:
        description: Directory on the control node for backups of the master secret. By default C(backup) in O(sso_control_dir).
        type: path
      sso_backup_passphrase_file:
        description: File on the control node with a passphrase for backups, beside those of the admin key. By default C(passphrase) in O(sso_backup_dir).
        type: path
      sso_backup_identity_file:
        description: File on the control node with the age identity that opens a backup for recipients.
        type: path
      sso_backup_share_files:
        description: Files on the control node with opened shares, as many as the backup needs.
        type: list
        elements: path
        default: []
      sso_environment_backup_dir:
        description:
          - Directory on the control node for dumps of the SSO database. Each dump has a directory named after its date, together with the
            backup of the master secret that decrypts it.
          - By default C(environment) in O(sso_backup_dir).
        type: path
      sso_drill_sample:
        description: How many configuration values, mapping values and old versions to decrypt for each application and master secret.
        type: int
        default: 100
  pair:
    short_description: Check that the new backup of the master secret decrypts the new dump, and keep both
    description: Last step of C(backup_environment.yml). Run it on C(sso_drill_host), or on the host that made the dump.
    options: *options
  drill:
    short_description: Check that the environment could be recovered from its newest files, without changing it
    description: Writes a report. C(drill.yml) runs this entry point on C(sso_drill_host), or on the host of the SSO database.
    options:
      <<: *options
      sso_drill_report_dir:
        description: Directory on the control node for the reports. By default C(drills) in O(sso_environment_backup_dir).
        type: path
      sso_snapshot: &snapshot
        description:
          - The snapshot that the drill tests, or that C(restore_database.yml) restores. It is a name that C(ssoctl snapshot list) shows,
            C(PLACE/NAME), a place, or a file on the control node. With V(none), the drill tests only the dump.
          - By default, the newest snapshot, and in a drill also the newest dump.
        type: str
        default: ""
      sso_operator: &operator
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
  recover_preflight:
    short_description: Refuse a recovery that cannot work, and record on the hosts which dump they get
    description: First step of C(recover.yml). Run it on all hosts of the new environment.
    options: &recover
      <<: *options
      sso_recover_snapshot:
        description:
          - The snapshot to recover from, instead of O(sso_recover_dump) and O(sso_recover_secret).
          - It is a file on the control node, C(PLACE/NAME), or a place, which stands for its newest snapshot. The first server reads the place.
        type: str
      sso_snapshot_rclone_config: &rclone_config
        description: File on the control node with the remotes of rclone, beside its directory C(rclone.d). By default C(rclone.conf) in O(sso_control_dir).
        type: path
      sso_recover_dump: &dump
        description: The dump of the SSO database on the control node.
        type: path
      sso_recover_secret: &secret
        description: >-
          The backup of the master secret on the control node. Without it, C(restore_database.yml) takes C(secret.age) beside the dump, or else
          the newest backup.
        type: path
      sso_recover_principals:
        description: >-
          Dictionary from old to new names of groups, users and certificates that have rights, such as V({"group:OLD": "group:NEW"}).
        type: dict
        default: {}
  recover_database:
    short_description: Restore the dump as the SSO database of the new servers
    description: Later step of C(recover.yml). Run it on the host of the SSO database.
    options: *recover
  recover_master:
    short_description: Give the new servers their master, the master secret and a new backup
    description: Later step of C(recover.yml). Run it on all servers.
    options:
      <<: *recover
      sso_operator: *operator
  restore_preflight:
    short_description: Refuse a restore of the SSO database that cannot work, and open its snapshot or dump
    description: First step of C(restore_database.yml). Run it on all hosts of the environment.
    version_added: 0.3.0
    options:
      <<: *options
      sso_snapshot: *snapshot
      sso_recover_dump: *dump
      sso_recover_secret: *secret
      sso_newer_rows:
        description:
          - What to do with the values and rights that the servers' local copies have and the restored data lacks. V(auto) restores
            them, unless you name a snapshot or a dump. It then chooses V(keep), after which a repair can bring back the values, but no rights.
        type: str
        choices: [auto, restore, keep, discard]
        default: auto
      sso_replace_database:
        description: Whether to replace a database that has data. That data is first saved in C(replaced) in O(sso_environment_backup_dir).
        type: bool
        default: false
      sso_snapshot_rclone_config: *rclone_config
      sso_operator: *operator
