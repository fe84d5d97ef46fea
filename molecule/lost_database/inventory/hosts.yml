---
all:
  vars:
    sso_snapshot_interval: 1
    sso_snapshot_keep_last: 50
