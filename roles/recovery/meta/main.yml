---
galaxy_info:
  role_name: recovery
  namespace: holdfast
  author: Holdfast maintainers
  description: Back up an environment in two files, and recover it from them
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
  - role: holdfast.sso.common  # it has the defaults for a temporary ssod
