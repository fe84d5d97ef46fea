---
bugfixes:
  - >-
    site.yml - an ssh alias in ``ansible_host`` no longer replaces the addresses of a running environment, after which no server encrypted.
    A run now tests a new address from each host that needs it, and otherwise refuses before any change.
  - >-
    site.yml - refuse a ``sso_port``, ``sso_listen`` or ``sso_database_listen`` with which a service would no longer be reached at its address.
    The run fails if its restarts leave a server detached.
  - add_server.yml, site.yml - refuse a new server whose name the master cannot resolve, before it is enrolled.
  - monitoring - test a new address of a server or of an event listener before it replaces one that works.
  - issue_certificate.yml - an ssh alias in ``ansible_host`` no longer replaces the addresses in ``client.toml``.
  - site.yml - go on to the clients and the report if the host of Prometheus fails.
  - pki - a certificate keeps a name while the name leads to its host, or a server uses it.
  - server - a new ``ssod.toml`` is tried before it replaces the present one. If ``ssod`` does not start, the task shows what it has logged.
  - >-
    roles - work without ``/usr/sbin`` in root's ``PATH``, with any ``pip.conf`` on the host, and with a user ``ssod`` or directories that
    exist already. ``/etc/ssod`` and ``/opt/ssod`` get the owner root and the mode 0755.
  - roles - work if ``-e`` sets ``ansible_python_interpreter``, ``ansible_become`` or ``ansible_connection``.
  - roles - refuse ``serial`` and the strategy ``free`` in their first task where they cannot work, in place of an error about an internal variable.
  - playbooks - do nothing under the ``--tags`` of other plays, and work after each other in one run.
  - playbooks - show their report at the end, also with ``display_ok_hosts = false``.
  - roles - a refusal no longer says that nothing was changed if an earlier task may have changed something.
security_fixes:
  - master, recovery - with ``-e ansible_remote_tmp``, the passphrase of the backup passed through a disk of the host.
