---
- name: Find the PostgreSQL cluster, and check its settings
  holdfast.sso._database_survey:
    scope: state
  register: __sso_database_state
  notify: Check and reload PostgreSQL
