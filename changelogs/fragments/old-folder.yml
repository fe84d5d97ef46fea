---
security_fixes:
  - >-
    playbooks - refuse a folder that is older than the environment. A run from such a folder brought back an old passphrase, old shares, an old
    CA or an old list of revoked certificates. Restores, recoveries and removals skip those steps instead. If several people run the playbooks,
    check with ``drill.yml`` that the passphrase in your safe opens the newest snapshot.
  - >-
    playbooks - refuse a passphrase or a recipient that was retired, unless ``sso_backup_reuse_retired`` names it.
  - >-
    rotate_secret.yml - replace an old key for snapshots before the next secret exists. A retired passphrase or recipient could open the first
    snapshot with the new secret.
  - >-
    remove_client.yml - also revoke a key that a colleague has given to the client, if the client is off and the folder lacks its certificate.
  - >-
    site.yml, restore_database.yml, rebuild_cluster.yml - do not set up a server that was removed after this checkout of the inventory. To add
    it on purpose, use ``add_server.yml``, or name it in ``sso_returning_server``.
minor_changes:
  - master - make new shares if the holders return to an earlier set. The role used the old shares again.
  - change_passphrase.yml - new playbook that replaces the passphrase of backups and snapshots, and keeps the old one.
  - playbooks - end by naming the files that they have changed in the control node's folder. ``status.yml`` says if the folder is old.
  - playbooks - warn if ``sso_backup_new_passphrase`` has no effect.
  - pki - ``sso_certificate_refused_keys=all`` gives every host a new private key.
  - ssod - warn in the status and in ``ssoctl check-health`` while the key for snapshots is from an earlier backup (``snapshot_key_problem``).
