---
breaking_changes:
  - pki role - ``sso_certificate_days`` no longer defaults to 397. Unless you set it, certificates last as long as the CA, so an environment
    keeps working if nobody runs a playbook. The next ``site.yml`` replaces the certificates of the hosts, with the same keys and without a
    restart. Run ``event_listener.yml`` for an event listener, and ``issue_certificate.yml`` for each program. To keep short certificates,
    set ``sso_certificate_days`` to 397.
  - pki role - a certificate that is valid for longer than ``sso_certificate_days`` is replaced. ``sso_certificate_renew_days`` does not
    renew a certificate that lasts as long as the CA.
security_fixes:
  - ssod - a revocation no longer ends when the revoked certificate expires, because a later certificate may have the same key.
    ``ssoctl servers revoke`` also takes an expired certificate.
    ``ssoctl database repair`` writes back the revocations of expired certificates that earlier versions have deleted from the database.
  - remove_server.yml - PostgreSQL refuses every certificate that was issued for the server's key, also one that ``ssod`` has never used. The
    CA keeps copies in ``issued`` in ``sso_pki_dir``, and issues no certificate for the key of a removed server.
