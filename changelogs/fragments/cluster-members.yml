---
minor_changes:
  - remove_server - takes a member out of a cluster that Holdfast manages, without fencing. ``site.yml`` adds the new one.
  - rebuild_cluster - this new playbook forms a new cluster from the last member, if most are gone for good. It refuses while the lost members
    could still fence that member.
  - status and ssoctl - ``status.yml``, ``ssoctl status`` and ``ssoctl check-health`` warn if the cluster would not fail over.
  - cluster - a member that boots starts Pacemaker only with a quorum, and not at all if it was removed meanwhile.
bugfixes:
  - restore_database - in the topology ``cluster``, the servers get the new address of the database even if a host of the cluster is down. They
    went on serving old values. The run fails if a server that answers does not reach the database.
  - site - restarts a plain server that was off while the database moved. The run was refused, as if the master were lost.
  - status - shows the environment even if the first server cannot reach the database.
  - restore_database - the report names a server that did not answer, and may have newer values.
  - site - refuses to change a cluster without a quorum, or to drop a member that runs or may only be off. That could split the cluster.
  - site - a new member of a database cluster gets a copy from the primary. The run no longer hangs there.
  - site - fails if a member of the cluster could not take over.
  - database_cluster - tables in the database ``postgres``, and databases in a tablespace, count as data and are not replaced by a copy.
  - promote_master - refuses before it moves anything if the cluster is in maintenance, a ban is left, or the member could not take over.
  - ssoctl - ``master candidates`` no longer says that a member of a cluster does not take over by itself.
  - database_cluster - the database's address no longer stays on the old primary after ``crm_resource --refresh``.
  - database_cluster - a restart for new settings keeps your bans, and PostgreSQL no longer runs in Ansible's session afterwards.
  - cluster_configuration - warns if it replaces a resource that somebody has stopped or made unmanaged.
  - database_cluster - refuses a new ``sso_database_port``. Such a run had every member fenced.
