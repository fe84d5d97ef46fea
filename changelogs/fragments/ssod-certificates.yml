---
security_fixes:
  - ssod - with ``check_rights = true``, only the certificate of ``ssod`` itself counts as a server's, as a caller and as the master. The
    certificate of PostgreSQL, Prometheus or the event listener on a server's host could get the master secret. ``site.yml`` issues the
    certificates of ``ssod`` again, with the same keys. With your own CA, it gives each server a list of the servers' keys instead.
  - pki role - with ``sso_certificate_source=files``, refuse to give the private key of ``ssod`` to PostgreSQL, Prometheus or the event
    listener. If one of them runs on a server's host, name its present files in ``sso_service_certificate_file`` and
    ``sso_service_certificate_key_file``, and give ``ssod`` a certificate with a new key, before you run ``site.yml``.
