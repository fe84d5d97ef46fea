---
bugfixes:
  - ssod - behind PgBouncer 1.26, follow the database's ``default_transaction_read_only`` and ``search_path``. ``ssod`` wrote to a read-only
    database, stayed unavailable when it was writable again, or used an outdated schema.
minor_changes:
  - ssod - a ``search_path`` in the database's URL also works behind PgBouncer.
