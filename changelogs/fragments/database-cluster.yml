---
breaking_changes:
  - >-
    ``site.yml`` refuses to run on a cluster that somebody has paused: with ``maintenance-mode``, a member in maintenance, or a resource of
    Holdfast that is stopped or unmanaged. End the pause first. The run used to end it, or failed halfway.
  - >-
    cluster_configuration - a resource that is stopped or unmanaged stays so. To end that with the module, name the meta attribute in ``xml``.
minor_changes:
  - >-
    The database cluster no longer uses PostgreSQL Automatic Failover. After the upgrade, you can remove the package ``resource-agents-paf``.
    Each member needs a free replication slot, so do not lower ``max_replication_slots``.
  - >-
    If a database cluster has no primary, ``journalctl -t sso-database`` on a member says why. ``crm_mon`` shows only attempts that have failed.
bugfixes:
  - >-
    A database cluster could lose acknowledged writes, if a member had lost its power right after its promotion, and took part in a later
    election. Such a member could also stop the election, or never follow the primary again.
  - >-
    A primary of the database cluster that hangs, or whose disk is full, makes way for a standby within a minute. The status names the full disk.
  - >-
    A cluster that had lost its quorum with the master could wait 80 s before it admitted a returning member.
