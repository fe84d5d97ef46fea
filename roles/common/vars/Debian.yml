---
# What all roles must know of Debian and Ubuntu. They read it from _sso_os. The entries of a release replace the defaults.
_sso_os_defaults:
  package_manager: apt
  # Empty, because ssod uses the Python that Ansible uses.
  python: ""
  python_packages: []
  ssoctl_links: [/usr/local/bin/ssoctl]
  rclone_packages: [rclone]
  postgresql_server: postgresql
  postgresql_packages: [python3-cryptography]
  # Prints the version of postgresql_server. A clean host has no package lists yet, and this must change nothing.
  postgresql_version_command: |
    candidate() { LC_ALL=C apt-cache "$@" policy postgresql | sed -n 's/^ *Candidate: *\([0-9]\+\).*/\1/p'; }
    candidate | grep . && exit
    lists=$(mktemp --directory)
    trap 'rm -rf "$lists"' EXIT
    chmod 0755 "$lists"
    set -- --option=Dir::State::Lists="$lists" --option=Dir::Cache::pkgcache= --option=Dir::Cache::srcpkgcache=
    apt-get "$@" --quiet=2 update >/dev/null
    candidate "$@"
  cluster_packages: [corosync, pacemaker, pacemaker-cli-utils, resource-agents]
  # Packages that together have all fence agents. Without them, each agent has its own package.
  fence_bundles: []
_sso_os_releases:
  "12":
    fence_bundles: [fence-agents]
  "24.04":
    cluster_packages: [corosync, pacemaker, pacemaker-cli-utils, resource-agents-base]
    fence_bundles: [fence-agents-base, fence-agents-extra]
