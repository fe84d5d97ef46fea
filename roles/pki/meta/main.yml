---
galaxy_info:
  role_name: pki
  namespace: holdfast
  author: Holdfast maintainers
  description: Certificates for one host, from the environment's own CA or from yours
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
