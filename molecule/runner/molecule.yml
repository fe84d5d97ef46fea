---
# Jobs of ansible-runner change an environment, as in AWX. The hosts have no ssod at first, so it can only come from the archive.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
platforms:
  - {name: m1, release: trixie, layers: [postgresql], groups: [sso_servers, sso_master, sso_database]}
  - {name: m2, release: trixie, groups: [sso_servers, sso_standbys]}
  - {name: s1, release: bookworm, groups: [spare]}
  - {name: c1, release: trixie, groups: [spare]}
scenario:
  # The tests run site.yml themselves.
  converge_sequence: [create]
  test_sequence: [destroy, create, verify, destroy]
