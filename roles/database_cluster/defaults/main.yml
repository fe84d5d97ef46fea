---
# This role also has the defaults of the role database, whose tasks it uses.
sso_database_member_address: "{{ ansible_host | default(inventory_hostname) }}"

# scripts/reference generates the rest of this file from the argument specifications.
sso_database_wal_keep_size: 512MB
sso_cluster_interface: ""
