---
sso_cluster_database_address_resource: "{{ 'sso-database-address' if sso_cluster_database_resource == 'sso-database-clone' else '' }}"

# scripts/reference generates the rest of this file from the argument specifications.
sso_environment: default
sso_topology: cluster
sso_operator: root
sso_cluster_database_resource: sso-database-clone
sso_cluster_promotion_timeout: 60
