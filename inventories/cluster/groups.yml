---
# The groups and what they are for. Do not change this file. Name your hosts in hosts.yml.
all:
  children:
    # Every SSO server. The members of the cluster belong to it automatically. Add only the other servers to this group.
    sso_servers:
      # Use the Python that Ansible finds, without a warning. This is not for `all`, which may have your other hosts too.
      vars: &python {ansible_python_interpreter: auto_silent}
      children:
        sso_cluster: {}
    # In a cluster of two, name one host outside the cluster. Its vote decides which member has the majority. In a cluster of three, name none.
    sso_quorum_device: {vars: *python}
    # With sso_topology: cluster, name the PostgreSQL host. With sso_topology: database_cluster, name the hosts of sso_cluster.
    sso_database: {vars: *python}
    # Optional: hosts that get only their own secrets, and never the master secret (docs/guide/deliveries.md).
    sso_clients: {}
    # Optional: one host for Prometheus and Alertmanager (docs/operations/monitoring.md).
    sso_monitoring: {vars: *python}
