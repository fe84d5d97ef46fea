---
breaking_changes:
  - >-
    A restore of the master secret brings a pruned secret back only if the database needs it, and names those that it leaves out. To undo a
    prune, use ``ssoctl secret restore --undo-prunes``, or ``keep_prunes: false`` in ``master_secret_restore`` and in the API.
  - >-
    ``rotate_ca.yml`` stops halfway if you have issued certificates to programs, people or lookups, because they refused the servers' new
    certificates. Run ``issue_certificate.yml`` for each, copy its ``ca.pem``, and continue with ``-e sso_ca_programs_trust=true``.
  - >-
    With ``sso_accounts``, ``change_password.yml`` refuses if a unit loads the value through a grant, because the second change locked such a
    unit out. Restart the unit after each change, and name it in ``sso_unchecked_hosts``.
  - >-
    ``ssoctl secret backup`` and ``ssoctl secret rotate`` refuse a passphrase that begins or ends with a blank. Remove the blank. Existing backups
    still open with it.
security_fixes:
  - >-
    ``restore_secret.yml``, ``ssoctl secret restore`` and ``master_secret_restore`` brought back the pruned secrets of a backup. Whoever had stolen
    one, and could write to the database, could sign rows again. If you have restored after a prune, check ``ssoctl secret show``, and prune again.
  - >-
    A standby that had missed a change of the passphrase or the recipients made snapshots for the old ones when it became the master. These
    opened the newest master secret and all values. Such a master now makes no snapshots until you run ``site.yml``.
bugfixes:
  - >-
    A new sealing key is no longer bound to PCR 7 of a TPM2, as is the default since systemd 258. A routine update of Secure Boot's lists could
    stop the master and all standbys at their next boot. The upgrade frees the existing keys.
  - >-
    If the file with the sealing key was deleted while ``ssod`` ran, ``site.yml`` made a new key and restarted it. An only server then had no
    keyring. The playbook now writes the key that is in use back.
