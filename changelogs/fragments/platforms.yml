---
major_changes:
  - Distributions - all roles run on Ubuntu 24.04. SSO servers and PostgreSQL run on RHEL, Rocky Linux and AlmaLinux 9 and 10. Both are tested only
    on stand-ins (docs/operations/requirements.md).
minor_changes:
  - server role - ``sso_firewalld_zone`` opens the ports in firewalld, and ``sso_manage_selinux`` lets units load credentials under SELinux.
breaking_changes:
  - site.yml, add_server.yml, recover.yml - refuse every other distribution before a host is changed. If ``ssod`` already runs on one, name the
    most similar platform in ``sso_distribution``, such as ``debian 13``.
  - site.yml, add_server.yml, recover.yml - test the ports between the hosts, and refuse to run if a needed one is closed. If the test is wrong
    for your network, set ``sso_check_ports`` to false.
