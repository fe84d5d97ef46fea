---
security_fixes:
  - >-
    playbooks - refuse a folder that is older than the environment. A run from such a folder brought back an old passphrase, old shares, an old
    CA or an old list of revoked certificates. Restores, recoveries and removals skip those steps instead. If several people run the playbooks,
    check with ``drill.yml`` that the passphrase in your safe opens the newest snapshot.
  - >-
    playbooks - refuse a passphrase or a recipient that was retired, unless ``sso_backup_reuse_retired`` names it.
minor_changes:
  - change_passphrase.yml - new playbook that replaces the passphrase of backups and snapshots, and keeps the old one.
  - playbooks - end by naming the files that they have changed in the control node's folder. ``status.yml`` says if the folder is old.
  - playbooks - warn if ``sso_backup_new_passphrase`` has no effect.
  - pki - ``sso_certificate_refused_keys=all`` gives every host a new private key.
  - ssod - warn in the status and in ``ssoctl check-health`` while the key for snapshots is from an earlier backup (``snapshot_key_problem``).
