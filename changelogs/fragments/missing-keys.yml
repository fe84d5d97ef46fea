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
    application_config, credential_mapping - the task fails before it puts a replaced password back. It also fails for any other password if the
    history has a destroyed version, or no longer shows the last change. Correct the password in the task. If you mean it, add ``data_loss: accept``.
  - >-
    In a script, ``ssoctl config put``, ``mapping put`` and ``mapping load`` refuse to remove a masked field. Give all fields, or add ``--yes``.
  - >-
    A new delivery of a unit's ``EnvironmentFile=`` refuses ``reload``, with which the unit kept the old value. Write ``restart``.
  - >-
    With an event listener, ``rotate_ca.yml`` stops before each step that would cut it off. Do what the message says, and repeat the step.
  - >-
    An import leaves out deleted mappings, unless you add ``--with-rights``. It leaves out an entry whose password was destroyed, or changed in its
    target or by its user, unless you add ``--with-old-passwords``.
  - >-
    ``ssoctl application rollback`` no longer deletes another application that has got the name since. Delete that one first.
  - >-
    A new delivery without ``restart`` refuses to take an existing file away from its readers by default. Write ``owner``, ``group`` and ``mode``.
  - >-
    ``ssoctl mapping load`` refuses a comment after an unquoted credential in YAML, because it may be a part of the password. Add quotes.
  - >-
    ``change_password.yml`` refuses if a unit loads the value through a grant, or a host's deliveries are stopped. Both kept the old password.
    Name them in ``sso_unchecked_hosts``, and restart them after the run.
  - >-
    ``site.yml`` and ``add_server.yml`` refuse a new machine under the name of an enrolled server, because the old machine still got every master
    secret. Run ``remove_server.yml`` first. They also refuse a copy of a server that has kept its key. Delete the key on the copy.
  - >-
    ``issue_certificate.yml`` refuses to give a program a second valid key, because the first one could no longer be revoked. Revoke it first.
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
    ``ssoctl audit verify`` fails if the first lines of a file are missing, or if it cannot check an ``--anchor``.
  - >-
    The standbys send ``SsoDatabaseUnreachable`` if the master is lost while the database refuses writes. Nobody sent an event.
  - >-
    ``ssoctl mapping load`` looks at all rows before it asks about removing credentials, and not only at the first 20.
  - >-
    A container that mounts ``/run/ssod`` reaches ``ssod`` again after a stop and a start.
