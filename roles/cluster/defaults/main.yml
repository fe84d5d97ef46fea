---
sso_cluster_name: "{{ sso_environment }}"
sso_cluster_link_address: "{{ ansible_host | default(inventory_hostname) }}"

# scripts/reference generates the rest of this file from the argument specifications.
sso_environment: default
sso_topology: cluster
sso_cluster_token: 1000
sso_cluster_properties: {}
sso_cluster_clock_tolerance: 5
sso_cluster_start_timeout: 120
sso_fence_agent: ""
sso_fence_parameters: {}
