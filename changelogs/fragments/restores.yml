---
security_fixes:
  - ssod - a revoked certificate kept its rights in an application for a request that arrived before a starting server had read the rights.
  - ssod - a server could give the values of a deleted application to the users of a new one with its name, after it had been cut off from the
    database, or after ``database repair --newer-rows restore``. If you have used a name again for another team, change the earlier values.
  - ssod - a second restore could bring back a removed user, and a second repair could make a destroyed password current.
  - ssod - a write-back gave the values of a removed field to users who were added later.
  - ssod - a standby whose local copy has ended no longer lends the keyring.
breaking_changes:
  - ssoctl - ``database repair`` without ``--newer-rows`` no longer makes programs go back to older values while a local copy has newer ones.
    Neither does a promotion. Add ``--newer-rows keep`` for that. The route has no default for ``newer_rows`` either.
  - ssod - while a local copy has a newer row, these are refused with ``row-not-trusted`` until ``--newer-rows restore`` or ``discard``, because
    they would hide it - a merge, a new date, ``generate``, ``if_version`` of the older row, each step of a pending value, ``destroy``, deleting
    the application without its data, and creating an application with that name. So are a rollback and an undelete until any decision, and
    reading a lost grant.
  - ssoctl - ``database repair --newer-rows restore`` ends with 1 if it has left a row out.
  - ssod - an application that only the local copies have can be read, but not changed or listed, until you decide.
  - clients - ``ssod.client``, ``ssoctl``, the lookups and the deliveries refuse a configuration that is older than one that they have got,
    with ``outdated``, until somebody has decided about the restore.
  - ssod - until you have decided about lost configurations, the removal of a running server is refused, because that destroys its local copy.
minor_changes:
  - ssod - after a restore or a failover of the database, servers go on serving the newer configurations and applications from their local copies.
  - clients - all readers prefer a server that has its database. Configurations have a ``rank``, and answers without the database have the
    header ``holdfast-provisional``.
  - ssod - ``undelete`` keeps the version's ``updated_at``.
  - ssod - the local copy has the format 2. An upgrade converts the file, and keeps the rows that only it has.
bugfixes:
  - ssod - a server that has missed a restore refuses the old database if its host comes back. It accepted writes there, and could become its
    master, which stopped all other servers. No standby takes over by itself in a database from before ``restore_database.yml``.
  - ssod - a write, or the deletion of an application, no longer erases newer values from the local copies before you have decided.
  - ssod - activating a password no longer erases its only second copy on a plain server.
  - ssod - a write-back keeps a row's time and notes, destroys again what was destroyed, and brings back an application that was created again.
  - ssod - without the database, removing one user no longer stops the application for the others.
  - ssod - ``application rollback`` leaves pending values alone.
  - ssod - a prune waits until each server has re-encrypted the rows that only its local copy has.
  - ssod - a promotion after a rollback no longer fails if another server reports a higher epoch meanwhile.
  - ssod - after a restore, ``rollback`` no longer makes a destroyed version current.
  - ssod - a server that was off asks the master or the others for withdrawn rights before it gives out a value.
