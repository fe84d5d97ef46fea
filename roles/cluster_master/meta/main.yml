---
galaxy_info:
  role_name: cluster_master
  namespace: holdfast
  author: Holdfast maintainers
  description: The master secret server as a resource of a Pacemaker cluster
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
dependencies: []
