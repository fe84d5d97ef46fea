---
minor_changes:
  - deliveries - add the escape ``|env`` for the env files of Docker Compose and python-dotenv. A shell and systemd read it too.
bugfixes:
  - lookups - refuse ``sso_mock_values`` if a task with ``delegate_to`` runs on a real client or server, or is delegated from one.
  - deliveries - refuse a new file in the ``RuntimeDirectory=`` of a unit with ``RuntimeDirectoryPreserve=restart``, and warn of an existing one.
  - deliveries - accept an escaped unit name, such as ``mnt-team\x2dshare.mount``.
  - deliveries - read a template with many blank lines in linear time.
  - deliveries - warn if a value with ``|shell``, ``|json`` or ``|raw`` may be misread or run as a command in an env file or a shell script.
  - deliveries - warn if YAML may misread a value inside ``{...}`` or ``[...]``, such as ``ab,admin`` or ``012345``.
