---
galaxy_info:
  role_name: password
  namespace: holdfast
  author: Holdfast maintainers
  description: Change a password in its target and in Holdfast, without ever losing it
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
