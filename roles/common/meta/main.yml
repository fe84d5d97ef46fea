---
galaxy_info:
  role_name: common
  namespace: holdfast
  author: Holdfast maintainers
  description: The defaults and the checks that the other roles share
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
