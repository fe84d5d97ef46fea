---
all:
  vars:
    sso_snapshot_interval: 1
    # systemd would split this path at the space, and expand %h.
    sso_snapshot_places: [{path: "/srv/snapshots %h", keep_last: 2}]
