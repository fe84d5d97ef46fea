---
breaking_changes:
  - >-
    The upgrade refuses a folder of the control node that has backups of another environment. The servers keep working, and so do promotions,
    restores and removals. If two environments share a folder, copy it, give one of them the copy in ``sso_control_dir``, and move the other's
    backups out of each. Then replace the CA and change the passphrase in both. If the other environment is gone, only move its backups away.
    ``docs/operations/upgrade.md`` has the steps.
  - >-
    ``site.yml`` refuses to begin a new environment with the admin key, the CA or the backups of another one, also with ``sso_environment_is_new``.
    After a loss of all hosts, run ``recover.yml``. For a new environment, choose another ``sso_environment`` or ``sso_control_dir``, or move the
    old folder away. ``recover.yml`` refuses the key or the folder of another environment too.
  - >-
    The upgrade refuses a passphrase file that does not open the newest backup. Put the right one back. A first or new passphrase must have no
    invisible character, and loses the blanks at its beginning and end.
  - >-
    The playbooks refuse an SFTP remote without ``known_hosts_file`` in ``rclone.conf``. Put the output of ``ssh-keyscan HOST`` into
    ``rclone.d/known_hosts``, check those keys, and set ``known_hosts_file = ${RCLONE_CONFIG_DIR}/rclone.d/known_hosts``. ``site.yml`` also refuses
    a configuration that names a missing file of ``rclone.d``. Copy that file from ``/etc/ssod/rclone.d`` on the master. Snapshots go on meanwhile.
security_fixes:
  - >-
    Two environments with the same ``sso_environment``, such as two copies of an example inventory, got the same CA and passphrase. A certificate
    of one could read in the other whatever its name may read there, and the passphrase opened the backups and snapshots of both. If that
    applies to you, separate the folders, and change the values that the other environment's hosts and people must not know.
  - >-
    Without ``known_hosts_file``, whoever could intercept the connection to an SFTP server could get the remote's password and the encrypted
    snapshots. If the remote has a password, change it.
  - >-
    A run without the vault password could write a new passphrase or key in plain text into an encrypted folder. Whoever could read the
    repository could read it. If its history has such a file, change the passphrase or replace the CA.
bugfixes:
  - >-
    An edit of the passphrase file, such as a pasted blank, silently became the passphrase of new backups and snapshots. So the passphrase in your
    safe may not open them. After the upgrade, put ``admin.key`` there, which has the passphrase that is in use.
  - >-
    After a loss of all hosts, ``site.yml`` only warned, and began an empty environment.
