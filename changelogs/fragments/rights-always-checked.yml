---
breaking_changes:
  - >-
    ``ssod`` always checks the signatures of rights and the certificates of other servers, and refuses ``check_rights = false``. If you write
    ``ssod.toml`` yourself and it lacks ``check_rights = true``, do this before the upgrade. Read the list of ``ssoctl rights check``, run
    ``ssoctl rights adopt``, make sure that each server has a certificate of ``ssod``, set the key, and reload ``ssod``.
    ``docs/operations/signed-rights.md`` has the steps.
  - >-
    ``site.yml`` no longer adopts rights by itself, and refuses a server whose ``ssod.toml`` lacks ``check_rights = true``. Run the ``site.yml``
    of 0.5.0 on all servers first. It signs the rows and switches the check on.
  - >-
    ``recover.yml``, ``restore_database.yml`` and ``ssoctl database recover`` refuse data from servers that did not sign their rows, such as a
    dump of 0.1.0. If you trust the data, add ``-e sso_adopt_rights=true`` to the playbook, or ``--adopt-rights`` to the command.
  - >-
    ``ssoctl status`` and the status page no longer have the line ``rights``. The field ``rights.checked`` and the metric
    ``ssod_rights_checked`` stay, and are always true.
security_fixes:
  - >-
    With a hand-written ``ssod.toml`` that lacked ``check_rights``, whoever could write to the SSO database could become an administrator, and
    get the master secret. If you ran such a server, review the members of all roles.
  - >-
    A recovery adopted all rows unasked if the dump had no manifest and no signed enrolment. Whoever could write to the database could cause
    that by removing signatures.
