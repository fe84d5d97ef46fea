---
# The groups and what they are for. Do not change this file. Name your hosts in hosts.yml.
all:
  children:
    sso_servers: {}
    # Optional: one host for Prometheus and Alertmanager (docs/operations/monitoring.md).
    sso_monitoring: {}
