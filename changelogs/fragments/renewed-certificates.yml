---
minor_changes:
  - pki role - with ``sso_certificate_source=files``, each host checks, installs and loads the files that a tool such as certbot or certmonger
    has renewed on it, within a minute and without a playbook. This works for ``ssod``, PostgreSQL and Prometheus. ``ssod`` must keep its key,
    so use certbot's ``--reuse-key``.
  - ssod - the status, ``ssoctl check-health``, the metric ``ssod_certificate_not_renewed`` and the alert ``SsoCertificateNotRenewed`` report a
    renewed certificate that a host has refused.
