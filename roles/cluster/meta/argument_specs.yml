---
argument_specs:
  main:
    short_description: Form the Pacemaker cluster of group sso_cluster, with tested fencing
    description:
      - Installs Corosync, Pacemaker and the fence agents, forms the cluster, and tests how each member is powered off. The role succeeds
        only if all members are online, have a quorum and can be fenced.
      - The members are the hosts of group C(sso_cluster). An even number of members also needs a host in group C(sso_quorum_device).
        An odd number needs none.
    author: Holdfast maintainers
    options: &options
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_cluster_name:
        description: Name of the cluster. A running cluster keeps its name. By default O(sso_environment).
        type: str
      sso_topology:
        description:
          - What the cluster manages. With C(cluster), it manages only the master. With C(database_cluster), it manages PostgreSQL and the
            master.
        type: str
        choices: [cluster, database_cluster]
        default: cluster
      sso_cluster_token:
        description:
          - Milliseconds without a sign of life after which a member counts as lost. The others form a new membership after 2.2 times this
            value.
          - With a lower value, the cluster reacts faster. But then a short pause of a virtual machine can count as a failure.
          - The value must be from 306 to 30000, and at least 1000 with a quorum device.
        type: int
        default: 1000
      sso_cluster_link_address:
        description: Address at which the other members reach this host. You can set it for the quorum device too. By default C(ansible_host).
        type: str
      sso_cluster_properties:
        description:
          - More properties of the cluster, such as C(load-threshold). They override those of the role.
          - C(stonith-enabled) and its newer name C(fencing-enabled) must stay true.
        type: dict
        default: {}
      sso_cluster_clock_tolerance:
        description: Seconds by which the members' clocks may differ.
        type: int
        default: 5
      sso_cluster_start_timeout:
        description: Seconds in which the members must find each other.
        type: int
        default: 120
      sso_fence_agent:
        description:
          - The fence agent that powers this member off, such as C(fence_redfish) or C(fence_ipmilan). It is required.
        type: str
        default: ""
      sso_fence_parameters:
        description:
          - What the agent needs to power I(this) member off, as its manual describes. The role passes everything on, including C(pcmk_*).
          - If one device powers all members, give all members the same parameters, and map the members to outlets in C(pcmk_host_map).
          - The cluster's configuration contains these parameters. On every member, root and group C(haclient) can read them. If the agent
            supports C(password_script), you can keep the password out of the configuration.
        type: dict
        default: {}
      sso_fence_packages:
        description:
          - Packages of the members' fence agents, and of the programs that the agents call. By default the role finds them by
            the agents' names.
        type: list
        elements: str
  quorum_device:
    short_description: Run the quorum device
    description:
      - Installs and runs C(corosync-qnetd) on the host of group C(sso_quorum_device). It accepts only TLS.
      - Run this entry point before C(main). The quorum device then signs a certificate for each member.
    author: Holdfast maintainers
    options: {}
