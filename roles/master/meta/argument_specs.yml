---
argument_specs:
  main:
    short_description: Give a new environment its master, its master secret and a verified backup
    description:
      - Makes the host of group C(sso_master) the master if the environment never had a master. The role never moves a master.
      - Gives every SSO server the master secret. If a server does not get it, the role fails and names the server.
    author: Holdfast maintainers
    options: &options
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_topology:
        description:
          - How another server becomes the master.
          - With C(standby_promotion), you run the playbook C(promote_master.yml), or a standby takes over by itself (C(sso_promotion)).
          - With C(cluster), a Pacemaker cluster of the hosts in group C(sso_cluster) chooses the master, and manages nothing else.
          - With C(database_cluster), the Pacemaker cluster that runs PostgreSQL also chooses the master. Its members are the database
            hosts.
        type: str
        choices: [standby_promotion, cluster, database_cluster]
        default: standby_promotion
      sso_cluster_database_resource:
        description:
          - With C(database_cluster), the cluster's resource for PostgreSQL (a promotable clone). The master preferably runs on the host of
            the PostgreSQL primary.
        type: str
        default: sso-database-clone
      sso_cluster_promotion_timeout:
        description: Seconds in which a cluster must move the master.
        type: int
        default: 60
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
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
      sso_backup_host_dir:
        description: Directory on the master for its backup.
        type: path
        default: /var/backups/ssod
      sso_backup_passphrase_file:
        description:
          - File on the control node with a passphrase. It opens backups, and a new environment takes its first passphrase from it.
          - By default C(passphrase) in O(sso_backup_dir).
        type: path
      sso_backup_new_passphrase:
        description:
          - Whether to make a new admin key and a new backup, because nobody has the old key. With the environment's CA, use C(sso_ca_key_is_lost).
          - It never replaces a key that exists. C(change_passphrase.yml) does that.
        type: bool
        default: false
      sso_backup_reuse_retired:
        description:
          - Recipients that may open backups again, although they were retired. The word V(passphrase) allows a retired passphrase.
          - Set it with C(-e) for one run, so that it does not outlast your decision.
        type: list
        elements: str
        default: []
      sso_backup_recipients:
        description: age recipients (C(age1...)) that can open backups. They replace the passphrase.
        type: list
        elements: str
        default: []
      sso_backup_shares:
        description:
          - Makes backups that open only if several people combine their shares of an age identity. The shares replace the passphrase.
          - The shares are made once. If you change the threshold or the holders, the role makes new shares and a new backup.
        type: dict
        default: {}
        options:
          threshold:
            description: How many shares open a backup, at least 2.
            type: int
          holders:
            description:
              - Dictionary from the name of each holder to the holder's age recipient (C(age1...)). Each name becomes part of a file name.
            type: dict
      sso_backup_share_files:
        description: Files on the control node with opened shares. Only a restore needs them.
        type: list
        elements: path
        default: []
      sso_backup_copies:
        description: More directories that keep a copy of the backup.
        type: list
        elements: dict
        default: []
        options:
          directory:
            description: The directory. It must exist, so that no copy ends up in an empty mount point.
            type: path
            required: true
          host:
            description: The host that has the directory. By default the control node.
            type: str
      sso_backup_identity_file:
        description: File on the control node with the age identity that opens a backup for recipients. Only a restore needs it.
        type: path
      sso_backup_reminder:
        description: A note that reminds people where the passphrase or the identities are. Everybody can read it. By default a text that the role writes.
        type: str
      sso_distribution_timeout:
        description: Seconds in which a server must get a new master secret.
        type: int
        default: 10
  find:
    short_description: Find the active master, for your own tasks
    description:
      - Sets C(sso_active_master) to its name for all hosts of the play, which need not be servers. It fails if no master is active.
      - It asks the servers, and skips those that are down. The group C(sso_master) names only the first master.
    options:
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
  backup:
    short_description: Make a new backup of the master secret, on the master and on the control node
    description: Makes no new backup if the last verified one is still in its place. C(backup_secret.yml) runs this entry point on all servers.
    options: *options
  change_passphrase:
    short_description: Replace the admin key, and the passphrase of backups and snapshots
    description: Makes a backup and a snapshot with the new passphrase. C(change_passphrase.yml) runs this entry point on all servers.
    options:
      <<: *options
      sso_new_passphrase_file:
        description: File on the control node with the new passphrase, in one line. By default the role makes a random one.
        type: path
  restore:
    short_description: Restore the master secret from a backup on the control node
    description: Gives the server O(sso_restore_host) the keyring of the backup. C(restore_secret.yml) runs this entry point on all servers.
    options:
      <<: *options
      sso_restore_host:
        description: The server that gets the master secret. It is the master or a standby.
        type: str
      sso_restore_file: &restore_file
        description:
          - The backup on the control node to restore. A promotion restores it if the new master lacks a master secret.
          - By default the newest one that contains the current master secret.
        type: path
      sso_restore_protection: &protection
        description:
          - What opens O(sso_restore_file). By default, what opens the newest backup that contains the current master secret, or V(passphrase) if
            there is no such backup.
        type: str
        choices: [passphrase, recipients]
  promote:
    short_description: Make another server the master
    description: If the promotion cannot work, refuses it and changes nothing. C(promote_master.yml) runs this entry point on all servers.
    options:
      <<: *options
      sso_new_master:
        description: The server that becomes the master.
        type: str
      sso_restore_file: *restore_file
      sso_restore_protection: *protection
      sso_expected_epoch: &expected_epoch
        description: Promote only if the environment is still at this epoch. The epoch is a number that rises with each change of master.
        type: int
  answer_lost:
    short_description: React to a lost master
    description:
      - Checks in the SSO database whether the master has recently confirmed that it is active. If it has, the role does nothing.
      - Otherwise the role promotes the first standby that can be the master, or asks a person to confirm the promotion.
    options:
      <<: *options
      sso_event_environment:
        description: The environment that the alert names. If it is not O(sso_environment), the role refuses to act.
        type: str
      sso_event_mode:
        description: C(ask) prepares the promotion and asks a person to confirm it. C(promote) promotes a standby without asking.
        type: str
        choices: [ask, promote]
        default: ask
      sso_event_grace:
        description: Seconds in which the master may come back by itself.
        type: int
        default: 10
      sso_event_directory:
        description:
          - Directory on the control node for promotions that wait for a confirmation.
          - By default C(~/.config/holdfast/ENVIRONMENT/events), where ENVIRONMENT is O(sso_environment).
        type: path
      sso_event_notify:
        description: A program on the control node, with its arguments, that notifies a person. It gets the question on standard input.
        type: list
        elements: str
        default: []
      sso_expected_epoch: *expected_epoch
  rotate:
    short_description: Make another master secret the current one
    description: Re-encrypts every value with the new secret, and continues an interrupted rotation. C(rotate_secret.yml) runs this entry point on all servers.
    options:
      <<: *options
      sso_rotate_max_age:
        description: Rotate only if the current secret is older than this many days. Without this variable, the role always rotates it.
        type: int
      sso_rotate_without:
        description: Rotate even if these servers do not answer. They get the new secret later.
        type: list
        elements: str
        default: []
      sso_rotate_rate:
        description: How many values the role re-encrypts per second at most. 0 means no limit.
        type: int
        default: 12000
