-- The dump of an external database can have its tables in any schema. The servers look for them in `public`.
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
