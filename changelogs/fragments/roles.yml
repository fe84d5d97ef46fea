---
minor_changes:
  - A host may have an IPv4 address or a name with underscores as its name in the inventory, such as ``10.0.0.5`` or ``tag_Name_sso``.
  - The role ``master`` has the entry point ``find``. It gives your own playbook the active master, in ``sso_active_master``.
  - role server - ``--check --diff`` shows the files that a new server would get.
  - role server - a restart of the master pauses automatic takeovers for at most 45 s, instead of five minutes.
bugfixes:
  - role server - install ``logrotate`` and ``gzip`` if a server lacks them. Without them, the audit log grew until the disk was full.
  - >-
    ``site.yml --limit NEW_SERVER`` installed the server and then failed, because PostgreSQL did not know its name. It now refuses before any change.
  - >-
    ``ssod``, Prometheus and Alertmanager could not be reloaded on a host without ``procps``, and the next run did not repeat a reload that had failed.
