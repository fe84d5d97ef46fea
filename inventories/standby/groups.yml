---
# The groups and what they are for. Do not change this file. Name your hosts in hosts.yml.
all:
  children:
    # Every SSO server. The master and the standbys belong to it automatically. Add only the other servers to this group.
    sso_servers:
      # Use the Python that Ansible finds, without a warning. This is not for `all`, which may have your other hosts too.
      vars: &python {ansible_python_interpreter: auto_silent}
      children:
        sso_master: {}
        sso_standbys: {}
    # The PostgreSQL host. If others run the database, leave this group empty, and set sso_database_engine and sso_database_url.
    sso_database: {vars: *python}
    # Optional: hosts that get only their own secrets, and never the master secret (docs/guide/deliveries.md).
    sso_clients: {}
    # Optional: one host for Prometheus and Alertmanager (docs/operations/monitoring.md).
    sso_monitoring: {vars: *python}
    # Optional: the control node, if it should react to a lost master (docs/operations/event-driven-promotion.md).
    sso_event_listener: {vars: *python}
