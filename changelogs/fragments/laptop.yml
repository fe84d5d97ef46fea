---
major_changes:
  - ssod - ``ssod --dev`` starts a server for development, without root. ``scripts/demo local`` shows the main job with three of them.
  - lookups and deliveries - with ``sso_mock_values``, a role can be tested without a server.
minor_changes:
  - ssoctl - ``config edit`` opens the values of a configuration in an editor.
  - issue_certificate - also writes a ``client.toml``. Its relative paths begin at its folder, so the folder can move.
  - import_variables - takes dictionaries, lists, numbers, booleans, and values that differ between hosts.
  - lookups - work with ansible-core 2.16 and 2.18, and keep a value that looks like JSON as text.
breaking_changes:
  - ssoctl - ``--format dotenv`` refuses a value that begins with a space and ``#``, ``\$`` in double quotes, and ``\\`` in single quotes.
    It stored another value than systemd and Docker Compose read. Other lines that they read differently get a warning.
bugfixes:
  - ssoctl - a long value in a ``.env`` file no longer exhausts the memory, and an error names at most 20 lines.
  - ssoctl - names a key that ansible-vault or a passphrase has encrypted, instead of ``PEM lib``.
  - ssod - a certificate inside JSON, and a ``TRUSTED CERTIFICATE``, get their date when the configuration is next written.
