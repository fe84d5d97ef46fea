---
bugfixes:
  - ssod - behind PgBouncer 1.26, follow the database's ``default_transaction_read_only`` and ``search_path``. ``ssod`` wrote to a read-only
    database, stayed unavailable when it was writable again, or used an outdated schema.
  - ssod - the database's URL may have every form of libpq, such as ``postgresql://USER@A:5432,B:5432/sso`` or ``host=A,B&port=5432``, and
    ``PGPORT`` counts. ``ssoctl check`` refuses a URL with an unknown parameter, or whose ports do not match its hosts. Before you go back
    to 0.5.0, write the URL in a form that it knows.
  - ssod - if the database's URL names a ``service``, find the primary among its hosts, and use its ``options``. ``ssod`` stayed with a
    standby, and ignored a ``search_path`` there or in ``PGOPTIONS``. If you have such a setting, check before the upgrade that it names the
    schema with the tables.
  - deliveries - bring the old files back if a unit with ``RestartMode=direct`` crashes again and again, or one that a socket or ``Upholds=``
    starts again. ``RemainAfterExit=`` and ``CollectMode=inactive-or-failed`` no longer hide that a program has ended.
  - deliveries - with SELinux, ``validate`` works for a confined program such as nginx, sshd or haproxy. ``validate`` and ``check`` need no
    D-Bus, and their message says if the command has timed out or was killed.
minor_changes:
  - ssod - a ``search_path`` in the database's URL also works behind PgBouncer.
  - OpenBao API - accept ``Authorization`` with a bearer token, a login with an AppRole or a certificate at any mount, and ``subkeys`` and
    ``config`` of the KV engines. The guide lists the operations that work. Of transit, these are ``encrypt``, ``decrypt`` and ``rewrap``.
