---
minor_changes:
  - >-
    snapshots - the roles copy keys, known hosts and a private CA for the remotes of rclone from the directory ``rclone.d`` beside
    ``sso_snapshot_rclone_config``, also in a recovery. They warn of a file that is named by another path, because empty hosts lack it.
  - >-
    ssod - if old snapshots cannot be removed, the status (``removal_error``), the status page, the metric ``ssod_snapshot_removal_failing`` and the
    summary of ``site.yml`` report it, and ``ssoctl check-health`` warns. For a place that forbids deleting, set ``delete`` to false.
bugfixes:
  - snapshots - an S3 user who is limited to the folder of the place also works with rclone 1.72 and newer.
  - snapshots - a copy in a bucket that encrypts with KMS is no longer reported as corrupted.
  - >-
    recover.yml, restore_database.yml, drill.yml - systemd no longer reads a credential from ``/var/cache``, which the SELinux policy of Enterprise
    Linux forbids. ``recover.yml --check`` starts the same unit as the real run.
  - >-
    playbooks - on hosts that are set up already, a distribution that is not in the table of platforms, a systemd older than 250, and a failed test
    of the ports give a warning. Release 0.2.0 refused the run. These checks still refuse a new host.
