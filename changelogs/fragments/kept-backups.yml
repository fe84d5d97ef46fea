---
bugfixes:
  - master_secret_backup - do not overwrite a backup that may have a secret which the new one lacks and which was never pruned. The module
    renames it to ``NAME.kept-CHECKSUM.age``, and returns this name as ``kept_as``. ``ssoctl secret backup`` and ``ssoctl secret rotate`` do
    the same, and the role ``master`` keeps altered copies.
  - ssod - the status of the server that has the backup's file no longer calls the backup verified if this file is missing or different.
    ``ssoctl check-health`` then warns, and ``site.yml`` makes a new backup. For this, the role ``master`` lets the group ``ssod`` read the file.
minor_changes:
  - ssod - ``GET /v1/secret`` has ``pruned_key_ids``, and ``GET /v1/status`` has ``environment.backup_file``.
