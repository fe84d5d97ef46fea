---
security_fixes:
  - >-
    recover.yml - PostgreSQL refuses the certificates of the old servers. If you kept the CA and reused a server's name, the old server could log
    in to the new database, and read current values. After such a recovery with an earlier release, replace the CA.
