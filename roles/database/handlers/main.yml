---
# For a member of a database cluster, it never starts or restarts PostgreSQL.
- name: Bring PostgreSQL up to date, after a check of its files
  holdfast.sso._database:
    steps: "{{ __sso_database_state.last_steps | default([]) }}"
  listen:
    - Check and reload PostgreSQL
    - sso certificate changed
