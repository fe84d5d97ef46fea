---
# What all roles must know of RHEL, Rocky Linux and AlmaLinux. They read it from _sso_os. The entries of a release replace the defaults.
_sso_os_defaults:
  package_manager: dnf
  # Ansible uses the newest Python that it finds. ssod keeps this one.
  python: "3.12"
  python_packages: [python3.12]
  # The path of sudo lacks /usr/local/bin.
  ssoctl_links: [/usr/local/bin/ssoctl, /usr/bin/ssoctl]
  rclone_packages: []
  postgresql_server: postgresql-server
  postgresql_packages: [python3-cryptography]
  postgresql_version_command: echo 16
_sso_os_releases:
  "9":
    # The default stream has PostgreSQL 13.
    postgresql_server: "@postgresql:16/server"
    # python3 is 3.9, on which ansible-core 2.23 runs no module.
    postgresql_packages: [python3.12-cryptography]
