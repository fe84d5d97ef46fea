---
sso_database_engine: "{{ 'postgresql' if groups['sso_database'] | default([]) else 'sqlite' }}"

# scripts/reference generates the rest of this file from the argument specifications.
sso_database_port: 5432
sso_database_listen: "*"
sso_database_max_connections: 300
sso_database_allow_from: ["all"]
sso_database_cluster: ""
