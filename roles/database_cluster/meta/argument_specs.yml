---
argument_specs:
  main:
    short_description: Run the SSO database on the members of a Pacemaker cluster
    description:
      - Runs PostgreSQL on the hosts of group C(sso_database), as a primary and its standbys with synchronous replication. Pacemaker manages
        them. The role C(cluster) must have formed the cluster on the same hosts.
      - If any one host is lost, every acknowledged write survives. A member that was away comes back by itself.
    author: Holdfast maintainers
    options:
      sso_database_address:
        description: The address that follows the primary, as C(ADDRESS/PREFIX). SSO servers connect to it.
        type: str
        required: true
      sso_database_engine:
        description: Must be C(postgresql) for these hosts.
        type: str
        choices: [sqlite, postgresql, external]
        default: postgresql
      sso_database_port:
        description: Port of PostgreSQL, the same on all members. It cannot be changed later.
        type: int
        default: 5432
      sso_database_listen:
        description: Addresses that PostgreSQL listens on. Only C(*) and C(0.0.0.0) include O(sso_database_address).
        type: str
        default: "*"
      sso_database_allow_from:
        description:
          - Addresses or networks from which SSO servers may connect. By default, every address may connect with a valid certificate.
        type: list
        elements: str
      sso_database_cluster:
        description: The PostgreSQL cluster to use, as C(VERSION/NAME). You need it only if the host has several.
        type: str
        default: ""
      sso_database_member_address:
        description: Address at which the other members of a database cluster reach PostgreSQL on this one. By default C(ansible_host).
        type: str
      sso_database_wal_keep_size:
        description:
          - How much WAL (write-ahead log) the primary of a database cluster keeps for a standby that is away.
          - A standby that needs older WAL gets a new copy of the database.
        type: str
        default: 512MB
      sso_cluster_interface:
        description: Network interface for O(sso_database_address). By default the interface that has the address's network.
        type: str
        default: ""
