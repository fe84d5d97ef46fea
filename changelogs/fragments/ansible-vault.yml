---
minor_changes:
  - config and credential lookups - connect over mutual TLS if ``sso_lookup_certificate`` is set, and go on to the next server if one fails.
    ``samples/awx-credential-type.yml`` is a credential type for AWX.
  - import_variables.yml - a new playbook that stores variables of the inventory, and prints the lookups that replace them.
  - application_config - add the options ``generate``, ``merge`` and ``update``. Warn when a task removes a masked field or overwrites a rollback.
  - ssod - generate passwords and keys with the member ``generate``, or with ``ssoctl config put --generate``.
  - ssoctl config put - read ``.env`` files with ``--format dotenv``.
  - ssod.client - add ``put_config``, and the argument ``servers`` for a list of servers.
bugfixes:
  - application_config - do not fail if another host of the play has written the same values at the same time.
