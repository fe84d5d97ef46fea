---
bugfixes:
  - lookups - refuse ``sso_mock_values`` if a task with ``delegate_to`` runs on a real client or server, or is delegated from one.
