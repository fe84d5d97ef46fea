---
breaking_changes:
  - >-
    The playbooks refuse a folder of the control node that has backups of another environment. The servers keep working, and so do promotions,
    restores and removals. If two environments share a folder, copy it, give one of them the copy in ``sso_control_dir``, and move the other's
    backups out of each. Then replace the CA and change the passphrase in both. If the other environment is gone, only move its backups away.
    ``docs/operations/control-node.md`` has the steps.
  - >-
    ``site.yml`` refuses to begin a new environment in a folder that another one has used, also with ``sso_environment_is_new``. After a loss
    of all hosts, run ``recover.yml``. For a new environment, choose another ``sso_environment`` or ``sso_control_dir``, or move the old folder
    away. ``recover.yml`` refuses the folder of another environment too.
  - >-
    The playbooks refuse a passphrase that does not open the newest backup. Put the right one back. To set your own, run ``change_passphrase.yml
    -e sso_new_passphrase_file=FILE``, and do not edit the file in the folder. If that playbook is interrupted, run it again, because no other one
    finishes it. A first or new passphrase must have no blank at its beginning or end, and no invisible character.
  - >-
    The playbooks refuse an SFTP remote without ``known_hosts_file`` in ``rclone.conf``. Put the output of ``ssh-keyscan HOST`` into
    ``rclone.d/known_hosts``, check those keys, and set ``known_hosts_file = ${RCLONE_CONFIG_DIR}/rclone.d/known_hosts``. ``site.yml`` also refuses
    a configuration that names a missing file of ``rclone.d``. Copy that file from ``/etc/ssod/rclone.d`` on the master. Snapshots go on meanwhile.
  - >-
    If a secret file in the control node's folder is encrypted with ansible-vault, a run without the vault password writes no new one.
    Add ``--vault-password-file`` or ``--ask-vault-pass``.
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
    An edit of the passphrase file, such as a pasted blank, silently became the passphrase of new backups and snapshots. Test the passphrase in your
    safe with ``drill.yml -e sso_backup_passphrase_file=COPY``. If it fails, run ``change_passphrase.yml``, and put the new passphrase into the safe.
  - >-
    After a loss of all hosts, ``site.yml`` only warned, and began an empty environment.
