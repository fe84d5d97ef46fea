---
minor_changes:
  - cluster, cluster_master, database, database_cluster, monitoring, recovery - a refusal is printed once, with one reason on each line.
  - database - read the state of the host in one task, and run only the tasks that have something to do.
  - backup_environment.yml, drill.yml - need fewer tasks. One task makes the scratch place, and one task keeps the files on the control node.
bugfixes:
  - backup_environment.yml - never reload or restart PostgreSQL, and leave no directory C(.part) behind if the test of the backup cannot run.
  - drill.yml - do not warn if there has been no recovery yet.
  - drill.yml - refuse C(--check) with the reason, instead of failing in a template.
  - database - C(--check) no longer fails if PostgreSQL is stopped.
  - database - refuse a host that has the packages of PostgreSQL but no cluster, instead of skipping it.
  - backup_environment.yml, recover.yml - do not warn about an inventory without the group C(sso_database).
