---
galaxy_info:
  role_name: database_cluster
  namespace: holdfast
  author: Holdfast maintainers
  description: The SSO database on two or three PostgreSQL hosts, one of which Pacemaker makes the primary
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [noble]
dependencies: []
