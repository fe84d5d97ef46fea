---
galaxy_info:
  role_name: client
  namespace: holdfast
  author: Holdfast maintainers
  description: Deliver secrets to a host that does not have the master secret
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
    - name: EL
      versions: ["9", "10"]
dependencies: []
