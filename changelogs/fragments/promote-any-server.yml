---
minor_changes:
  - promote_master.yml - promote a plain server in the topology ``standby_promotion``. The run first makes it a standby.
  - ssod - a plain server seals its keyring at a reload or a stop if ``may_become_master`` has become true.
security_fixes:
  - playbooks - a host removes the passphrase, identity, shares and backup of an interrupted run after three minutes. It removes the credentials of
    rclone and the files of ``import_original.yml`` after about ten. They stayed in ``/run`` and ``/dev/shm`` until the next run or boot.
  - ssod - a standby that has become a plain server destroys its sealed copy of the keyring.
bugfixes:
  - site.yml - keep the master, and a standby that follows no master, if the inventory lists it as a plain server. Repair a master that an earlier
    run has configured so.
  - site.yml - refuse before any change a new standby while there is no master, a new first host in ``sso_database``, and an inventory without the master.
  - playbooks - an enrolled server that the inventory lacks keeps its login to PostgreSQL, and its place in the list of keys.
  - promote_master.yml - the loser of two simultaneous runs no longer overrules the winner, and names it. A late answer of the old master no longer
    leaves the environment without a master.
  - playbooks, master_secret_restore - after a wrong passphrase, name the files that were used, and the reminder of the backup.
  - ssod - a master with ``may_become_master = false`` does not act, and says why. Servers pause if polls of the master, or connections for
    notifications, keep ending at once.
  - promote_master.yml - a restore during a promotion no longer brings pruned secrets back. ``master_secret_restore`` has the option ``keep_prunes``.
  - role server - a directory for snapshots on a stale or hanging mount no longer keeps ``ssod`` from starting. On a host with such directories, the
    unit no longer has ``ProtectSystem=strict``.
  - site.yml - refuse a sealing with which systemd cannot start ``ssod``, such as a missing group of a token, before a running server gets it.
  - promote_master.yml - restore a secret that the new master lacks after a rollback of the database. The run ignored the backups and ``sso_restore_file``.
  - ssod - the sealed cache of a former standby does not replace a copy that has a secret which the master lacks.
