---
galaxy_info:
  role_name: cluster
  namespace: holdfast
  author: Holdfast maintainers
  description: The Pacemaker cluster of the members, its quorum device and its fencing
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
dependencies: []
