-- Removes the guard and the lock store from the first schema of the search_path, for each release of the library. It
-- lifts the enforced tables, and drops the library's routines and tables. Run it as the owner of all these objects.
--
-- The script is one statement, and cascades to nothing. If an object of yours depends on the library, as a view can,
-- the error names it, and nothing is removed.
DO $remove$
DECLARE
    v_name     pg_catalog.text := pg_catalog.current_schema();
    v_path     pg_catalog.text := pg_catalog.current_setting('search_path');
    v_timeout  pg_catalog.text := pg_catalog.current_setting('lock_timeout');
    v_schema   pg_catalog.oid;
    v_routines pg_catalog.oid[];
    v_tables   pg_catalog.text;
    v_trigger  pg_catalog.record;
BEGIN
    PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
    -- other users of an enforced table wait while this script waits for it
    PERFORM set_config('lock_timeout', coalesce(nullif(v_timeout, '0'), '5s'), true);
    v_schema := (SELECT oid FROM pg_namespace WHERE nspname = v_name);
    v_routines := ARRAY(
        SELECT oid FROM pg_proc WHERE pronamespace = v_schema AND proname ~ '^(fencing_guard3?|reactive_lock)_');
    SELECT string_agg(oid::regclass::text, ', ') INTO v_tables FROM pg_class
    WHERE relnamespace = v_schema AND relkind = 'r' AND relname IN ('fencing_guard', 'fencing_guard_operation',
        'reactive_lock', 'reactive_lock_waiter', 'reactive_lock_note', 'reactive_lock_limit', 'reactive_lock_permit');
    IF v_tables IS NULL AND v_routines = '{}' THEN
        RAISE WARNING 'schema % has no object of the library; check the search_path', v_name;
    END IF;
    -- a partition loses its copy of a trigger together with the original
    FOR v_trigger IN
        SELECT tgname, tgrelid::regclass AS relation FROM pg_trigger WHERE tgfoid = ANY (v_routines) AND tgparentid = 0
    LOOP
        EXECUTE format('DROP TRIGGER %I ON %s', v_trigger.tgname, v_trigger.relation);
    END LOOP;
    IF v_routines <> '{}' THEN
        EXECUTE 'DROP ROUTINE ' || array_to_string(v_routines::regprocedure[], ', ');
    END IF;
    IF v_tables IS NOT NULL THEN
        EXECUTE 'DROP TABLE ' || v_tables;
    END IF;
    PERFORM set_config('lock_timeout', v_timeout, true), set_config('search_path', v_path, true);
END
$remove$;
