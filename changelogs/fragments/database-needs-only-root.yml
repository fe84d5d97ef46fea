---
bugfixes:
  - database and database_cluster roles - work with a sudo that allows only root or needs a terminal, with ``ansible_become=false``, and without
    the package ``acl``. The roles no longer install ``sudo``, or use the collection ``community.postgresql``.
  - cluster, cluster_master, database and database_cluster roles - work if root's ``PATH`` lacks ``/usr/sbin``.
  - cluster, cluster_master and database_cluster roles - refuse ``serial`` and the strategy ``free`` in the first task.
