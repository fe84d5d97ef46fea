---
breaking_changes:
  - >-
    New credentials no longer enable a mapping, because that undid ``ssoctl mapping disable``. A new mapping without credentials is therefore
    enabled, unless its application has no fields. A mapping that 0.5.0 has created without credentials stays disabled: run ``ssoctl mapping enable``.
  - >-
    A mapping keeps its ``position`` if a request or a file of ``ssoctl mapping load`` lacks one. To reset it, write 0.
  - >-
    ``ssoctl application put`` refuses a file without ``users`` or ``administrators`` if the application has some. To remove all, write an empty list.
  - >-
    ``ssoctl`` refuses an empty file as a value. For an empty value, pipe ``echo``.
  - >-
    application_config, credential_mapping - the task also fails before it empties a masked value, deletes a pending one, creates a deleted
    configuration whose password was changed, or overwrites what a mapping's own user has set. If you mean it, add ``data_loss: accept``.
  - >-
    A rollback keeps a later mapping that is disabled, and a later configuration or field whose password a target may have. Delete those yourself.
  - >-
    ``site.yml`` refuses to set up a removed server that is still in the inventory. Take it out, or add ``-e sso_returning_server=HOST``.
security_fixes:
  - >-
    ``ssoctl mapping load`` without the column ``position`` moved mappings to position 0. A member of several groups could then get the
    account of another mapping. Check the positions with ``ssoctl mapping list``.
  - >-
    ``site.yml`` gave the master secret to a removed server again if it was still in the inventory.
bugfixes:
  - >-
    ``ssoctl mapping load`` looks at all rows before it asks about removing credentials, and not only at the first 20.
  - >-
    A container that mounts ``/run/ssod`` reaches ``ssod`` again after a stop and a start.
