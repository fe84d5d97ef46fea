---
bugfixes:
  - >-
    ssod - use only the schema that the ``search_path`` names. A second environment in the same database worked in the tables of the first.
    Before you upgrade, check that a ``search_path`` in ``sso_database_url`` names the schema that has your tables. If it is unclear which
    tables are meant, ``ssod`` and ``ssoctl database migrate`` refuse, and say what to set (docs/reference/configuration.md).
  - ssod - ignore the change notifications of other environments in the same database, and do not wait for their migrations.
  - ssoctl database migrate - refuse a schema in which another program has a table ``alembic_version``.
  - recover.yml - move the tables of a dump to the schema ``public``, and refuse a dump with several environments.
