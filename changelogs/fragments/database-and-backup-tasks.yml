---
minor_changes:
  - cluster, cluster_master, database, database_cluster, monitoring, recovery - a refusal is printed once, with one reason on each line.
bugfixes:
  - backup_environment.yml, recover.yml - do not warn about an inventory without the group C(sso_database).
