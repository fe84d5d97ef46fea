---
galaxy_info:
  role_name: server
  namespace: holdfast
  author: Holdfast maintainers
  description: One SSO server, with the daemon ssod
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
    - name: EL
      versions: ["9", "10"]
dependencies:
  - role: holdfast.sso.common  # it has the defaults of the entry point main
