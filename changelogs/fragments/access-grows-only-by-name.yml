---
breaking_changes:
  - >-
    A field without ``masked`` keeps its stored mask. A new one is masked if its name suggests a secret, such as ``password``, ``api_token`` or
    ``key``. This holds for the module ``application``, ``ssoctl``, the API and imports. To show the values of such a field, write ``masked: false``.
  - >-
    A disabled application gives no value, not even that of a field that is not masked. Before the upgrade, enable each application whose settings
    a program reads. ``ssoctl application list`` shows which are disabled.
  - >-
    A rollback gives back no user, administrator, flag or removed grant. It enables no application or mapping, and unmasks no field. It brings back the
    rest, and fails with the command for each such right. Run those that you want. ``undelete`` still brings back the users.
  - >-
    An import gives no right, except in an application whose name is new. It imports the rest, and fails with the command for each such right. To give
    all rights in the file, add ``--with-rights``, ``-e sso_store_with_rights=true``, or ``with_rights=true`` in the API.
  - >-
    Creating an application with the name of a deleted one is refused. Choose another name, or add ``data_loss: accept`` or ``--accept-data-loss``.
  - >-
    application_config - the task fails before it removes a masked field, overwrites a changed password or a rollback, generates a field that was
    removed, or deletes a configuration that a unit loads. Set ``merge: true`` or ``update: on_create``. If you mean it, add ``data_loss: accept``.
  - >-
    credential_mapping - the task fails before it removes a masked credential or overwrites a rollback. If you mean it, add ``data_loss: accept``.
  - >-
    application_config, credential_mapping - an OpenSSH key without its final newline is refused. Read the file with ``rstrip=false``.
  - >-
    ``ssoctl application rollback --to`` refuses a time without a zone. Add ``Z`` for UTC.
  - >-
    A rollback does not undo a change of password, which the target has too. Set the old password in the target, and then name its version
    with ``ssoctl config rollback --to``.
  - >-
    ``destroy`` is refused if another old version has one of the masked values, unless that value is still current. Run the command in the refusal.
  - >-
    ``ssoctl config put --generate`` asks before it generates a field whose removed value the history still has. In a script, add ``--yes``.
  - >-
    ``ssoctl config edit`` refuses to write values to a disk if the host has no ``/dev/shm``. Name a directory in memory in ``XDG_RUNTIME_DIR``.
  - >-
    The Python client raises ``RollbackIncomplete`` if ``rollback_application`` or ``undelete_application`` skips something. If your program checks
    ``is_complete``, catch the exception, and read its ``result``.
  - >-
    The event listener no longer takes the message ``{"promote": "yes"}``. To approve a promotion, run the ``promote_master`` command in the
    question. Restart ``ansible-rulebook`` after the upgrade.
security_fixes:
  - >-
    A task or request that left out ``masked: true`` unmasked the field. Users of the application then got its values without ``reveal``, and
    ``application_config_info`` printed them. The upgrade masks no stored field. So check ``ssoctl application show``, mask each secret, and change the
    values that may be in logs.
  - >-
    The users of a disabled application could still read its fields that are not masked.
  - >-
    A rollback or an import gave access back to users, units and members of roles that had been removed. If you have run one, review these lists.
  - >-
    The users of a new application could decrypt the ciphertexts of a deleted application with the same name, and nobody was asked.
  - >-
    Whoever had a certificate of the environment's CA, and reached the event listener, could approve a promotion while no master was active.
bugfixes:
  - >-
    ``ssoctl config edit`` fails if somebody deletes the configuration meanwhile. It used to create it again with the edited fields.
