---
breaking_changes:
  - >-
    site.yml - refuses to run while a server has a release before 0.5.0, even if that server is stopped, down or left out by ``--limit``.
    Install 0.5.0 (commit ``c5a46b8d``), and run its ``site.yml`` on all servers first. Upgrade one minor version at a time.
  - >-
    ssod, ssoctl, modules, playbooks and alert rules - no longer support servers of a release before 0.5.0. Upgrade all servers to 0.5.0
    first. Databases, dumps, snapshots and backups of all releases still open.
  - >-
    ssoctl - a relative path in ``client.toml`` always begins at the directory of that file. ``ssoctl`` no longer looks for a missing
    certificate, key or CA in the working directory. Move such a file beside ``client.toml``, or write its full path.
  - >-
    control_node.yml, site.yml - no longer leave a note in ``~/.config/holdfast/ENVIRONMENT/pki`` if the CA is in ``sso_control_dir``.
    The note stopped playbooks from before 0.1.0, which would replace the CA. Delete any copy of those playbooks.
