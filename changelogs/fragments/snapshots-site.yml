---
minor_changes:
  - server - C(site.yml) turns snapshots on, also in an existing environment. C(sso_snapshot_places) adds directories and remotes of rclone,
    and C(sso_snapshots=false) turns snapshots off.
