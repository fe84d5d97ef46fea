---
argument_specs:
  main:
    short_description: Let a Pacemaker cluster decide which of its members is the master
    description:
      - Installs the resource agent C(ocf:holdfast:sso-master) on the members, and adds the master's resources to the cluster in one step.
      - Changes only its own elements of the cluster's configuration.
    author: Holdfast maintainers
    options: &options
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_topology:
        description:
          - C(cluster) is a Pacemaker cluster that manages only the master.
          - C(database_cluster) is the cluster that runs PostgreSQL. The master then prefers the host of the primary.
        type: str
        choices: [cluster, database_cluster]
        default: cluster
      sso_operator:
        description: Unix user that runs C(ssoctl) to take or give up the role of master. It must be an SSO administrator.
        type: str
        default: root
      sso_cluster_address:
        description: An address that follows the master, as C(ADDRESS/PREFIX). SSO servers do not need it, but people and monitoring may.
        type: str
      sso_cluster_interface:
        description: Network interface for O(sso_cluster_address) and C(sso_database_address). By default the interface that has the address's network.
        type: str
      sso_cluster_database_resource:
        description:
          - With C(database_cluster), the cluster's resource for PostgreSQL (a promotable clone). The master preferably runs on the host of
            the PostgreSQL primary.
        type: str
        default: sso-database-clone
      sso_cluster_database_address_resource:
        description:
          - With C(database_cluster), the resource of the address at which servers reach PostgreSQL, if there is one. The master moves only
            after this address has moved.
          - By default C(sso-database-address), if the role C(database_cluster) made the cluster.
        type: str
      sso_cluster_promotion_timeout:
        description: Seconds for the cluster to apply a new configuration. It gets the same time again to make a member the master.
        type: int
        default: 60
  remove:
    short_description: Remove the master from the cluster, and leave everything else in the cluster as it is
    description: Removes what C(main) has added to the cluster. C(remove_cluster_master.yml) runs this entry point on the members.
    options: *options
