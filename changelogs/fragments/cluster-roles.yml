---
minor_changes:
  - site.yml - runs about a third fewer tasks for an unchanged cluster, and prints fewer empty plays without one.
  - site.yml - repeats in its last lines that a fence agent ignores a parameter, or that fencing is off in a cluster that others manage.
  - remove_cluster_master.yml - repeats its warnings in its last lines.
bugfixes:
  - cluster - ``--check`` also shows changes of the fence devices and of ``sso_cluster_properties`` in a cluster without a quorum device.
