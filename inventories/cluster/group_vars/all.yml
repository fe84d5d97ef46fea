---
# The name of this environment. Give each environment its own, because its admin key is ~/.config/holdfast/NAME/admin.key.
sso_environment: cluster
# database_cluster: Pacemaker manages PostgreSQL and the master. cluster: it manages only the master.
sso_topology: database_cluster
# Floating addresses: the first follows the database's primary, the second the master.
sso_database_address: 192.0.2.40/24
sso_cluster_address: 192.0.2.41/24
# Fencing is required. Name a fence agent from Debian that can cut a member's power, and its parameters for each member. Take the password
# from ansible-vault, or set password_script to a command that prints it on the members (docs/operations/install-cluster.md).
sso_fence_agent: fence_redfish
sso_fence_parameters:
  ip: "{{ inventory_hostname }}-bmc.example.com"
  username: fence
  password_script: cat /etc/holdfast/fence-password
  systems_uri: /redfish/v1/Systems/1
  ssl_secure: "1"
