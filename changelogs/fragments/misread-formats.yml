---
security_fixes:
  - >-
    deliveries - check the text that any escape has written, and know the formats of Docker Compose, systemd, JSON, TOML, XML, PHP and a shell's
    start files. Compose read ``pa$word1`` as ``pa``, and systemd expanded ``%h``. In a shell script with ``|xml`` or ``|pgpass``, or in ``.bashrc``
    with ``|json``, whoever could store a value could run a command as the user who read that file.
  - >-
    A rollback of an application brought deleted mappings back, so their users could read those credentials again. If you have run one, review
    ``ssoctl mapping list``.
breaking_changes:
  - >-
    deliveries - a value that Docker Compose or systemd would expand is refused. ``site.yml`` names such a delivery before the upgrade. Move the
    value into a file that ``env_file`` or ``EnvironmentFile=`` names, and write it with ``|env``.
  - >-
    A rollback of an application leaves a deleted mapping deleted, unless it was deleted with the application. It brings back the rest, and fails
    with the command for each such mapping. Run those that you want.
bugfixes:
  - >-
    application_config - with ``merge``, the task no longer overwrites a change of password that ends while the task runs.
  - >-
    ``ssoctl mapping load`` names the fields that it has removed from mappings, also without a terminal.
