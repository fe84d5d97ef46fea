---
bugfixes:
  - lookups - refuse ``sso_mock_values`` if a task with ``delegate_to`` runs on a real client or server, or is delegated from one.
  - deliveries - refuse a new file in the ``RuntimeDirectory=`` of a unit with ``RuntimeDirectoryPreserve=restart``, and warn of an existing one.
  - deliveries - accept an escaped unit name, such as ``mnt-team\x2dshare.mount``.
  - deliveries - read a template with many blank lines in linear time.
