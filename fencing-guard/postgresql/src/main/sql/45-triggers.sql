-- ==== Triggers =======================================================================================================
-- Attaches the trigger functions to the table fencing_guard, so that a fence only rises, and its update waits for the
-- transactions that have passed its entry check.

-- Creates only the triggers that are missing or outdated, so that a current table is not locked. Released scripts keep
-- a trigger as long as it has their name, function and argument. fencing_guard_rise fires only for a changed name,
-- because fencing_guard_vet checks tokens. The last two triggers never fire: they keep a released script from
-- installing its own, which ignore fencing_guard_ends_no_session. If it restores them anyway, they fire after the
-- current ones and find nothing left to do.
DO $guard$
DECLARE
    v_wanted record;
    v_create text := 'CREATE OR REPLACE'; -- needs no exclusive lock, so it does not wait for entered transactions
BEGIN
    FOR v_wanted IN
        SELECT *, name ~ '_(vet|exclude|write|former)$' AS is_always FROM (VALUES
            ('fencing_guard_rise', 'BEFORE UPDATE OF resource',
                'FOR EACH ROW WHEN (NEW.resource <> OLD.resource OR NEW.token < OLD.token'
                || ' OR (NEW.token = OLD.token AND NEW.holder <> OLD.holder AND NEW.holder <> repeat(''0'', 32)))',
                'fencing_guard_keep'),
            ('fencing_guard_vet', 'BEFORE INSERT OR UPDATE', 'FOR EACH ROW', 'fencing_guard_before_write_2'),
            ('fencing_guard_exclude', 'AFTER INSERT', 'FOR EACH ROW', 'fencing_guard_exclude_former_2'),
            ('fencing_guard_floor', 'BEFORE DELETE', 'FOR EACH ROW WHEN (OLD.resource = '''')', 'fencing_guard_keep'),
            ('fencing_guard_truncate', 'BEFORE TRUNCATE', '', 'fencing_guard_keep'),
            ('fencing_guard_bury', 'AFTER DELETE', 'REFERENCING OLD TABLE AS gone', 'fencing_guard_after_delete'),
            ('fencing_guard_begin', 'AFTER INSERT', 'FOR EACH ROW WHEN (NEW.resource <> '''')', 'fencing_guard_after_insert'),
            ('fencing_guard_merge_floor', 'BEFORE INSERT', 'FOR EACH ROW WHEN (NEW.resource = '''' AND NEW.token > 0)',
                'fencing_guard_merge_floor'),
            ('fencing_guard_write', 'AFTER TRUNCATE', 'WHEN (false)', 'fencing_guard_before_write'),
            ('fencing_guard_former', 'AFTER TRUNCATE', 'WHEN (false)', 'fencing_guard_exclude_former')
        ) AS wanted (name, event, condition, action),
        -- the argument identifies the version of the trigger
        replace(condition, 'WHEN (false)', 'FOR EACH ROW') AS argument
    LOOP
        CONTINUE WHEN EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'guard_schema.fencing_guard'::regclass
            AND tgname = v_wanted.name AND (tgenabled = 'A' OR (tgenabled = 'O' AND NOT v_wanted.is_always))
            AND (tgattr::text <> '') = (v_wanted.event LIKE '% OF %')
            AND (tgtype & 32 <> 0) = (v_wanted.event LIKE '% TRUNCATE')
            AND tgfoid = to_regprocedure('guard_schema.' || v_wanted.action || '()')
            AND tgargs = convert_to(v_wanted.argument, getdatabaseencoding()) || decode('00', 'hex'));
        -- a trigger that never fires needs only the name of its released function
        IF to_regprocedure('guard_schema.' || v_wanted.action || '()') IS NULL THEN
            EXECUTE format('CREATE FUNCTION guard_schema.%I() RETURNS trigger LANGUAGE plpgsql'
                || ' SET search_path = pg_catalog, pg_temp AS %L', v_wanted.action, 'BEGIN RETURN NULL; END');
        END IF;
        IF current_setting('server_version_num')::integer < 140000 THEN
            v_create := 'CREATE';
            EXECUTE format('DROP TRIGGER IF EXISTS %I ON guard_schema.fencing_guard', v_wanted.name);
        END IF;
        EXECUTE format('%s TRIGGER %I %s ON guard_schema.fencing_guard %s EXECUTE FUNCTION guard_schema.%I(%L)',
            v_create, v_wanted.name, v_wanted.event, v_wanted.condition, v_wanted.action, v_wanted.argument);
        -- a session in replica mode must exclude entries too
        IF v_wanted.is_always THEN
            EXECUTE format('ALTER TABLE guard_schema.fencing_guard ENABLE ALWAYS TRIGGER %I', v_wanted.name);
        END IF;
    END LOOP;
    FOR v_wanted IN
        SELECT conname AS name FROM pg_constraint WHERE conrelid = 'guard_schema.fencing_guard'::regclass
            AND conname IN ('fencing_guard_token_check', 'fencing_guard_holder_check')
    LOOP
        EXECUTE format('ALTER TABLE guard_schema.fencing_guard DROP CONSTRAINT %I', v_wanted.name);
    END LOOP;
END
$guard$;
