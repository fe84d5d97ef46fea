---
minor_changes:
  - ssod - the master makes snapshots by itself, after changes, after each step of a rotation, and daily. A snapshot is one encrypted file with
    the data and the keyring. The database gets the table C(snapshot_place) (schema 0014).
  - ssoctl - add C(snapshot create), C(list), C(status), C(fetch), C(unpack) and C(key).
  - ssod - the status, the status page, C(ssoctl check-health), the metrics C(ssod_snapshot_*), and the alert and event C(SsoSnapshotsOverdue) show
    the age of the oldest change that each place has not saved.
