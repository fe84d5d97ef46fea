---
minor_changes:
  - role database - of several PostgreSQL clusters, the role uses the one that it has set up, without ``sso_database_cluster``.
  - role database - on Enterprise Linux 9, install ``python3.12-cryptography``, because ansible-core 2.23 runs no module on Python 3.9.
  - role monitoring - a server that Prometheus does not reach is a warning, which the last lines of the run repeat.
  - role monitoring - ``--check --diff`` shows the files that a new host would get.
bugfixes:
  - role database - after ``pg_upgradecluster``, one ``site.yml`` makes the new cluster work. Until then, the status names this cause.
  - role database - accept a PostgreSQL that already runs without TLS.
  - role database - renewing certificates, or adding or removing a server, no longer restarts PostgreSQL if the inventory has new settings for it.
  - >-
    ``ssod`` and ``ssoctl`` keep their Python during an upgrade of the distribution. If it is removed, ``ssoctl`` says so, and one ``site.yml``
    repairs the server.
