---
# Two servers, their database, and two hosts without ssod. Each of these has nginx, and a unit that logs in to the PostgreSQL on pg1.
# pg1 also has slapd, as another target of change_password.yml. m3 and m4 replace the servers at the end.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: db1, release: trixie, layers: [postgresql], groups: [sso_database]}
  - {name: m1, release: trixie, layers: [ssod], groups: [sso_servers, sso_master]}
  - {name: m2, release: trixie, layers: [ssod], groups: [sso_servers, sso_standbys]}
  - {name: pg1, release: trixie, layers: [postgresql, ldap]}
  - {name: web1, release: trixie, layers: [web], groups: [web]}
  - {name: web2, release: bookworm, layers: [web], groups: [web], user: admin}
  - {name: m3, release: trixie, layers: [ssod], groups: [spare]}
  - {name: m4, release: trixie, layers: [ssod], groups: [spare]}
scenario:
  # The tests make the web hosts clients, after they have stored the passwords.
  test_sequence: [destroy, create, converge, verify, destroy]
