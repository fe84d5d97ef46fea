---
minor_changes:
  - ssod - every server remembers rotations, prunes, revocations, removals and changes of the master in C(ledger.json), and reports what a restored
    database has lost. The status, C(ssoctl check-health), the metrics C(ssod_database_losses) and C(ssod_secrets_missing), and the alert
    C(SsoRolledBack) show it. The database gets the table C(signed_record) (schema 0011).
  - ssoctl - C(ssoctl database repair) writes back what the database has lost. C(promote_master.yml) and every activation do that too.
  - ssod - with automatic takeovers, a standby repairs a change of master that the database has lost.
bugfixes:
  - ssod - keep every master secret until it is pruned. A master with an older keyring erased the newer secret on all servers. Now it gets
    the secret back from them.
  - ssod - after a restore of the database, never encrypt with a retired secret, and keep refusing revoked certificates. If the database has
    lost a rotation, servers refuse to encrypt with C(database-rolled-back) until it is repaired.
  - ssod - do not overwrite a sealed copy that has other secrets, or that belongs to another environment.
  - ssod - with automatic takeovers, replace a master that cannot hand out the keyring, for example because its certificate has expired or
    its address has changed.
  - ssod - a server that had been cut off from the database could stop confirming its mastership for up to 20 s after it took over.
