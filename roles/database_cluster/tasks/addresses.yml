---
- name: Record that Pacemaker runs this PostgreSQL, and the address at which the others reach it
  holdfast.sso._database_member:
  register: __sso_database_member

- name: Look up the addresses of the database, and try the new ones
  holdfast.sso._cluster_survey:
    scope: database
  register: __sso_addresses
  any_errors_fatal: true

- name: Refuse an address of the database that cannot work
  holdfast.sso._database_cluster_plan:
    scope: addresses
  run_once: true
