---
# scripts/reference generates the rest of this file from the argument specifications.
sso_client_metrics_directory: /var/lib/prometheus/node-exporter
sso_client_group: root
