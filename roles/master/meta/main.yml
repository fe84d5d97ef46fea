---
galaxy_info:
  role_name: master
  namespace: holdfast
  author: Holdfast maintainers
  description: The master secret server, its secret and its backup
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
