---
security_fixes:
  - cluster role - ``display_args_to_stdout`` no longer prints the passwords of the fence devices. If you have used this setting, change them.
bugfixes:
  - cluster and cluster_master roles - also check ``fencing-enabled``, which replaces ``stonith-enabled`` from Pacemaker 3.0.2 on.
