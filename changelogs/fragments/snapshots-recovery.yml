---
minor_changes:
  - drill.yml - test the newest snapshot, also with an external database. The newest dump is still tested if there is one, and both must pass.
    ``sso_snapshot`` names one snapshot, and ``sso_snapshot=none`` tests only the dump.
  - recover.yml - recover from a snapshot with ``sso_recover_snapshot``. It needs only the snapshot or its place, and the key to the backups.
