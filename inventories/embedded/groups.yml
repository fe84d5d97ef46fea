---
# The groups and what they are for. Do not change this file. Name your hosts in hosts.yml.
all:
  children:
    sso_servers:
      # Use the Python that Ansible finds, without a warning. This is not for `all`, which may have your other hosts too.
      vars: &python {ansible_python_interpreter: auto_silent}
    # Optional: hosts that get only their own secrets, and never the master secret (docs/guide/deliveries.md).
    sso_clients: {}
    # Optional: one host for Prometheus and Alertmanager (docs/operations/monitoring.md).
    sso_monitoring: {vars: *python}
