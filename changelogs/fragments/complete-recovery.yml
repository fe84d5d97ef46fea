---
breaking_changes:
  - >-
    recover.yml and restore_database.yml fail if they could make no backup of the master secret, or
    if a delivery of a server fails. The data is back all the same, and the last lines say what is left.
  - >-
    recover.yml does not continue a recovery from a snapshot that release 0.5.0 has begun. Complete it with that release.
minor_changes:
  - recover.yml - set up the monitoring and the deliveries of servers too, so that only clients need ``site.yml`` afterwards.
  - recover.yml, restore_database.yml - end with the report, which has everything that you must do.
bugfixes:
  - >-
    recover.yml left the unpacked database in the control node's folder, and told you to commit it. If you have recovered from a snapshot,
    delete ``backup/environment/recoveries/snapshot-*`` there.
