---
sso_control_dir: "{{ ansible_ssh_private_key_file | dirname }}/control"
sso_snapshot_interval: 1
sso_alert_snapshot_seconds: 10
# storage.py defines the remotes.
sso_snapshot_places:
  - s3:snapshots/holdfast
  - {path: "append:archive", delete: false, keep_last: 1, keep_daily: 0}
  - {path: "sftp:snapshots", keep_last: 2, keep_daily: 0}
