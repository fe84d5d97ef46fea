---
minor_changes:
  - >-
    ssod - read ``database.password_file`` for each new connection, so that a new password or token needs no restart.
  - >-
    ssod - set the time limits of its sessions behind PgBouncer too. The role no longer needs ``ALTER ROLE ... SET statement_timeout`` and the
    two other limits.
bugfixes:
  - >-
    ssod and ssoctl - find the new primary after a failover if each database host has a PgBouncer. Before, they could refuse the new primary, or
    read from the former one.
  - ssod and ssoctl - trust the CAs of the host if the database's URL has ``sslrootcert=system``.
  - ssod - recognize PgBouncer's transaction mode also if it resets each session, or if all connections are opened at the same moment.
