---
galaxy_info:
  role_name: monitoring
  namespace: holdfast
  author: Holdfast maintainers
  description: Prometheus and Alertmanager for a Holdfast environment, or alert rules for your own Prometheus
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
