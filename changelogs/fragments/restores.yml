---
security_fixes:
  - >-
    After a restore of the database, a disabled or deleted mapping worked again, and a destroyed password could be served. A server that had
    just started honoured a withdrawn right, although the others knew of the withdrawal. If you have restored a database, review
    ``ssoctl mapping list``, and repeat each ``ssoctl mapping destroy``.
  - >-
    A server that had lost the database went on serving entries that were disabled, deleted or replaced since. It now gets these changes from
    the master within seconds.
breaking_changes:
  - >-
    An application whose changes the database has lost takes no write until you decide, also after an asynchronous failover. Its tasks fail
    with ``database-rolled-back``, and so do exports and imports. You can still take access away. ``ssoctl status`` names the held
    applications. Run ``ssoctl database repair --newer-rows restore`` on the master. A promotion no longer decides for you.
  - >-
    A mapping that you have deleted after the time of a dump comes back disabled. If it must work, run ``ssoctl mapping enable``.
  - >-
    After ``--newer-rows keep``, a later ``restore`` brings values back, but no rights, and its mappings are disabled. ``restore_database.yml``
    chooses ``keep`` if you name a snapshot or a dump. To get the later rights back too, add ``-e sso_newer_rows=restore``.
  - >-
    The disks of the master and the standbys now have the encrypted credentials of all mappings. To prevent that for an application, set its
    flag ``credential_cache`` to false. With SQLite or ``sso_offline_max_age: 0``, a server now keeps names and rights in a local copy, but no values.
  - >-
    The database gets the schema 0016. Before you go back to 0.5.0, run ``ssoctl database repair`` with ``--newer-rows restore`` or ``discard``.
    A master with 0.5.0 makes no snapshots of the new schema.
minor_changes:
  - >-
    ``ssoctl database repair`` brings lost changes of mappings back, and finishes the re-encryption. After a restore, ``ssoctl status`` names the
    real master and the next command.
bugfixes:
  - >-
    No snapshot expires while the database lacks changes about which nobody has decided.
  - >-
    A restore with ``keep`` or ``discard`` brings a removed field back with its values. A rollback of an application to a time whose changes
    were lost is refused, and no longer gives an older state.
