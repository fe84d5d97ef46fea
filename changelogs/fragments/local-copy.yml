---
major_changes:
  - ssod - servers with PostgreSQL keep a local copy, and start and serve without the database for ``sso_offline_max_age`` (30 days). This is on by
    default. A stolen disk of a standby without a TPM2 or a token now gives the values, and not only the keyring. Set the variable to 0 to turn it off.
  - ssod - a plain server without a master gets the keyring from a standby, only to decrypt.
  - restore_database - brings back the configurations and rights that are newer than the snapshot.
minor_changes:
  - server_info - returns ``local_copy``, which says whether the server would start without the database.
  - ssoctl - ``database repair`` lists the newer rows of the local copies, and has the option ``--newer-rows``.
  - ssod - a server refuses an older version than the one in its local copy, also after a restart.
