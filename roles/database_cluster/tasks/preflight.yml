---
- name: Refuse a database cluster that cannot work, and list every reason
  holdfast.sso._database_cluster_plan:
    scope: inventory
  # The inventory is the same for all members, so one of them reports it.
  run_once: true
