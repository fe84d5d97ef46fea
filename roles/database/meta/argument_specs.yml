---
argument_specs:
  main:
    short_description: Run the SSO database on a PostgreSQL host
    description:
      - Installs Debian's PostgreSQL with TLS and a certificate of the environment's CA, and creates the database C(sso) and its owner C(ssod).
      - Each SSO server logs in with its certificate. There is no password.
    author: Holdfast maintainers
    options:
      sso_database_engine:
        description:
          - Kind of the SSO database. By default C(postgresql) if group C(sso_database) has a host, else C(sqlite).
          - C(postgresql) is a PostgreSQL that the playbooks install.
          - C(sqlite) is for a single SSO server with everything on it.
          - C(external) is a database that somebody else manages.
        type: str
        choices: [sqlite, postgresql, external]
      sso_database_port:
        description: Port of PostgreSQL. In a database cluster, it is the same on all members.
        type: int
        default: 5432
      sso_database_listen:
        description: Addresses that PostgreSQL listens on, as in its C(listen_addresses). A database cluster needs C(*) or C(0.0.0.0).
        type: str
        default: "*"
      sso_database_max_connections:
        description:
          - How many connections PostgreSQL accepts, as in its C(max_connections). A change restarts PostgreSQL.
          - An SSO server normally has 3 connections, up to 6 while it writes, and 11 while tables are locked. The default is enough for a
            hundred servers.
        type: int
        default: 300
      sso_database_allow_from:
        description:
          - Addresses or networks from which SSO servers may connect, as in I(pg_hba.conf), such as C([192.0.2.0/24, "2001:db8::/64"]).
            With C(all), every address may connect with a valid certificate.
          - A host name works only if DNS resolves it in both directions.
        type: list
        elements: str
        default: [all]
      sso_database_cluster:
        description: >-
          The PostgreSQL cluster to use, as C(VERSION/NAME), such as C(17/main), or C(16/postgresql) on Enterprise Linux.
          You need it only if a new host has several.
        type: str
        default: ""
