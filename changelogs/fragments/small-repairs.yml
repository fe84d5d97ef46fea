---
security_fixes:
  - remove_server - also revokes and wipes the key that the server had as a client. That key kept its rights.
  - ssod - a web site could start or release a snapshot through a browser that has an administrator's certificate.
bugfixes:
  - deliveries - accept an ``owner`` and a ``group`` that are numbers, even if the host does not know them.
  - deliveries - refuse two entries that reach one file through a link.
  - ssoctl - accepts an hour with a zone again, such as ``2024-03-05T10+01:00``.
  - ssod - ``GET /v1/changes`` accepts seconds since 1970 in ``since`` again. It still refuses a number that looks like a date.
  - playbooks - no longer check your own variable because another playbook uses its name, such as ``sso_test`` or ``sso_config``.
  - ssoctl - ``mapping destroy`` names the other versions with the same password, as ``config destroy`` does.
  - ssoctl - ``config get`` fails if all values of the configuration have vanished from the database.
  - ssod - a request no longer ends with 500 after somebody has changed the type of a column in PostgreSQL.
  - cluster - a slow login no longer counts as a difference between the members' clocks.
  - deliveries - a configuration that the servers refuse no longer holds up the others of its application.
  - remove_server - wipes a server whose state directory is a mount point, and does not report a failed wipe as done.
  - ssod - a standby that restarts no longer lets local callers wait for a dead master.
  - remove_server - wipes the server and rotates the secret even if ssh to the only host of the database fails.
  - snapshots - a database that was put back and lacks only changes of values now counts as a loss, so the good snapshot is kept. A standby that was
    off notices this too, in a place that it shares with the earlier master.
  - site.yml - no longer fails with a wrong cause if one of two members is on standby.
  - snapshots - a directory no longer counts as saved while its file system from ``/etc/fstab`` or a mount unit is not mounted.
  - promote_master - a second run removes the preference that an interrupted one has left, and the status reports it. It kept the cluster from
    replacing an unfit master for ten minutes.
  - snapshots - a file system that reports no size no longer counts as full.
  - ssod - a master that cannot serve is replaced even if the database's clock has gone back since it became the master.
  - restore_database - works between the removal of a member and the arrival of its successor. It refuses an inventory that lacks
    a member of the cluster, which it used to revoke if that member was off.
  - ssod - a crash of a PostgreSQL with ``synchronous_commit = off`` no longer loses confirmed writes.
  - monitoring - ``SsoRolledBack`` also fires if the database has lost only configurations or rights.
