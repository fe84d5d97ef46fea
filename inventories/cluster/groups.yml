---
# The groups and what they are for. Do not change this file. Name your hosts in hosts.yml.
all:
  children:
    # Every SSO server. The members of the cluster belong to it automatically. Add only the other servers to this group.
    sso_servers:
      children:
        sso_cluster: {}
    # In a cluster of two, name one host outside the cluster. Its vote decides which member has the majority. In a cluster of three, name none.
    sso_quorum_device: {}
    # With sso_topology: cluster, name the PostgreSQL host. With sso_topology: database_cluster, name the hosts of sso_cluster.
    sso_database: {}
    # Optional: one host for Prometheus and Alertmanager (docs/operations/monitoring.md).
    sso_monitoring: {}
