---
bugfixes:
  - >-
    ssod - reach a database whose logins take 2 s or more. The server never connected, refused to encrypt, and kept opening connections.
    A login now gets 30 s, or the ``connect_timeout`` of the URL, which was ignored. Each host gets one login at a time.
  - ssod - the master's confirmation no longer waits behind writes. Encryption paused when commits took 1.4 s. They may now take 2 s.
  - ssod - a master with slow commits no longer says that no other server reaches it.
  - ssod - a slow read, or a request that has waited for a thread, no longer closes all connections to the database.
  - ssod - a snapshot waits 40 s for a silent database, and begins again. It waited three hours. A migration no longer waits without a limit.
  - ssod - a batch of a rotation may take longer than 20 s while the database keeps answering.
  - ssod.client - if no other server answers, give a server that is slow to connect the rest of ``timeout``.
  - modules - do not report ``ok`` while the database's synchronous standby lacks a change whose wait was cancelled on this server.
minor_changes:
  - >-
    ssod - say when the database is slow: in the status (``slow_database``), as a warning of ``ssoctl check-health``, and in the metric
    ``ssod_database_response_seconds``.
