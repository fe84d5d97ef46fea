---
# A PostgreSQL host, the master, two standbys (one on Debian 12) and a plain SSO server. Ansible runs with its default settings. It logs in
# as an ordinary user, who has a different sudo password on each host and is the SSO operator.
# They are a team's hosts (tests/hosts/README.md).
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  team: true
platforms:
  - {name: db1, release: trixie, priority: true, layers: [postgresql], groups: [sso_database], user: admin, password: "€ of db1"}
  - {name: db2, release: trixie, layers: [postgresql], groups: [spare], user: admin}
  - {name: m1, release: trixie, layers: [ssod], priority: true, groups: [sso_servers, sso_master], user: admin, password: "€ of m1"}
  - {name: m2, release: trixie, layers: [ssod], priority: true, groups: [sso_servers, sso_standbys], user: admin, password: "€ of m2"}
  - {name: s1, release: trixie, layers: [ssod], priority: true, groups: [sso_servers], user: admin, password: "€ of s1"}
  - {name: s2, release: bookworm, layers: [ssod], priority: true, groups: [sso_servers, sso_standbys], user: admin, password: "€ of s2"}
ansible:
  env:
    ANSIBLE_RUN_TAGS: sso
  playbooks:
    converge: ../shared/team.yml
