---
minor_changes:
  - cluster, cluster_master, database, database_cluster, monitoring, recovery - a refusal is printed once, with one reason on each line.
  - database - read the state of the host in one task, and run only the tasks that have something to do.
bugfixes:
  - database - refuse a host that has the packages of PostgreSQL but no cluster, instead of skipping it.
  - backup_environment.yml, recover.yml - do not warn about an inventory without the group C(sso_database).
