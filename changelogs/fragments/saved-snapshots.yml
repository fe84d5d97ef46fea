---
minor_changes:
  - ssoctl snapshot find - list the snapshots in several places, the newest last, without a running ``ssod``.
  - >-
    ssod - if values vanish from the database without ``ssod``, the status, the metric ``ssod_values_vanished``, and the alert and event
    ``SsoValuesVanished`` report it. Every place keeps the last snapshot from before, until the values are back or you run ``ssoctl snapshot release``.
  - ssod - the status warns if the version of the database's collation has changed, and names the repair.
  - database, database_cluster, recovery - a new database gets the collation ``C``, whose sort order no upgrade of the operating system changes.
bugfixes:
  - ssoctl snapshot fetch, ssoctl snapshot unpack - report success only when the files and their names are on the disk.
  - ssod - a snapshot whose rows could not be restored, for example because a key exists twice, no longer counts as saved or displaces a good one.
  - ssod - check every minute that each place still has its newest snapshot, and save it again if it is gone or damaged.
  - backups, dumps, shares, exports and certificates - sync the files and their directories before reporting success, also on the control node.
  - ssod - a wrong clock removes no snapshot, and does not change which one is the newest.
