---
sso_promotion: automatic
sso_database_engine: external
sso_database_url: "postgresql+psycopg://holdfast@/sso?host=pg1,pg2&port={{ patroni_port }},{{ patroni_port }}&sslmode=verify-full&sslrootcert=system"
sso_database_password_file: /etc/holdfast/database-password

# PgBouncer's port. The tests also use PostgreSQL's own.
patroni_port: 6432
