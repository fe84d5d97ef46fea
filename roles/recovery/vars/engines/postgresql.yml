---
# The commands with which tasks/recover_database.yml restores a dump into PostgreSQL. There, ssod owns everything in the database.
_sso_engine:
  user: postgres
  properties: []
  url: "{{ _sso_postgresql_url }}"
  present: >-
    {{ _sso_psql }} --dbname=sso --command="SELECT 'recovered' WHERE to_regclass('environment') IS NOT NULL"
  restore: |
    {{ _sso_psql }} --dbname=postgres --command='DROP DATABASE IF EXISTS sso_recovery WITH (FORCE)'
    {{ _sso_psql }} --dbname=postgres --command="CREATE DATABASE sso_recovery OWNER ssod TEMPLATE template0 ENCODING 'UTF8' {{ _sso_recovery_locale }}"
    {{ _sso_psql }} --dbname=postgres --command='REVOKE ALL ON DATABASE sso_recovery FROM PUBLIC'
    {% if __sso_dump_kind.stdout | default('') == 'sqlite' %}
    # Even to read a database, SQLite may have to write files beside it.
    install --directory --owner=postgres --mode=0700 {{ _sso_scratch }}/sqlite
    install --owner=postgres --mode=0600 {{ _sso_scratch }}/dump {{ _sso_scratch }}/sqlite/dump
    /usr/sbin/runuser -u postgres -- {{ _sso_prover | default('') }} database copy {{ _sso_scratch }}/sqlite/dump --database '{{ _sso_postgresql_url }}'
    {% else %}
    /usr/sbin/runuser -u postgres -- pg_restore --port={{ _sso_cluster.port | default('') }} --dbname=sso_recovery --role=ssod --no-owner \
      --no-privileges --exit-on-error --single-transaction <{{ _sso_scratch }}/dump
    {{ _sso_psql }} --dbname=sso_recovery --command={{ _sso_move_to_public | quote }}
    {% endif %}
  # If this is interrupted between the two commands, there is no SSO database, and the next run starts the recovery again.
  publish: |
    {{ _sso_psql }} --dbname=postgres --command='DROP DATABASE IF EXISTS sso'
    {{ _sso_psql }} --dbname=postgres --command='ALTER DATABASE sso_recovery RENAME TO sso'

_sso_postgresql_url: "postgresql+psycopg://postgres@/sso_recovery?host=/run/postgresql&port={{ _sso_cluster.port | default('') }}&options=-c%20role%3Dssod"
_sso_psql: >-
  /usr/sbin/runuser -u postgres -- psql --no-psqlrc --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 --port={{ _sso_cluster.port | default('') }}
_sso_recovery_locale: >-
  LOCALE 'C'{{ ' LOCALE_PROVIDER libc' if _sso_cluster.version | default(0) | int >= 15 else '' }}
# The dump of an external database can have its tables in any schema. The servers look for them in `public`.
_sso_move_to_public: |
  DO $$
  DECLARE
    schemas name[] := ARRAY(SELECT schemaname FROM pg_tables WHERE tablename = 'master_key');
  BEGIN
    IF cardinality(schemas) > 1 THEN
      RAISE 'the dump has several environments, in the schemas %: dump one of them with pg_dump --schema', schemas;
    END IF;
    IF schemas[1] <> 'public' THEN
      DROP SCHEMA IF EXISTS public CASCADE;
      EXECUTE format('ALTER SCHEMA %I RENAME TO public', schemas[1]);
      IF to_regproc('public.ssod_note_roster') IS NOT NULL THEN
        ALTER FUNCTION public.ssod_note_roster() SET search_path = public;
      END IF;
    END IF;
  END $$
