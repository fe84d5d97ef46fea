---
# Everything on one host: master, SSO server and an SQLite database. Replace the name and the address.
# You can add a database host and more servers later: docs/operations/topologies.md, "From one server to several".
all:
  children:
    sso_servers:
      hosts:
        sso1:
          ansible_host: 192.0.2.10
