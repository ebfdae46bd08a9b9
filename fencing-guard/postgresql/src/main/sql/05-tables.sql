-- ==== Tables =========================================================================================================
-- The two tables, and the upgrades of their older forms.

-- One row per resource, with the highest token and its holder. The row with the empty name is the floor: it keeps the
-- highest token of all deleted rows, and is created with the first resource. The trigger fencing_guard_vet validates
-- the token and the holder.
CREATE TABLE IF NOT EXISTS guard_schema.fencing_guard (
    resource    text COLLATE "C" PRIMARY KEY,
    token       bigint           NOT NULL,
    holder      text             NOT NULL,
    advanced_at timestamptz      NOT NULL DEFAULT now()
) WITH (fillfactor = 50); -- leaves room for HOT updates, because every grant updates a row

-- The ids of completed operations, with the holder's token if there was one. Old rows may be deleted.
CREATE TABLE IF NOT EXISTS guard_schema.fencing_guard_operation (
    resource  text COLLATE "C",
    operation text COLLATE "C",
    token     bigint,
    done_at   timestamptz NOT NULL DEFAULT now(),
    result    text,
    PRIMARY KEY (resource, operation)
);

-- Locks both tables if the schema predates the trigger fencing_guard_shorten, because that upgrade alters both. No lock
-- order is safe: writeOnce locks the fence first, and a check inside Once locks it last. The wait for the second table
-- therefore times out before a blocked writer runs its deadlock check, and the next attempt swaps the order.
DO $guard$
DECLARE
    v_tables  regclass[] := ARRAY['guard_schema.fencing_guard', 'guard_schema.fencing_guard_operation'];
    v_timeout text := current_setting('lock_timeout');
    v_end     timestamptz := clock_timestamp() + v_timeout::interval;
    v_yield   timestamptz;
    v_millis  integer;
BEGIN
    IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = v_tables[2] AND tgname = 'fencing_guard_shorten') THEN
        RETURN;
    END IF;
    LOOP
        BEGIN
            v_yield := clock_timestamp() + least(current_setting('deadlock_timeout')::interval, v_timeout::interval) / 2;
            EXECUTE format('LOCK TABLE %s', v_tables[1]);
            v_millis := extract(epoch FROM v_yield - clock_timestamp()) * 1000;
            PERFORM set_config('lock_timeout', greatest(v_millis, 1)::text, true);
            EXECUTE format('LOCK TABLE %s %s', v_tables[2], CASE WHEN v_millis < 1 THEN 'NOWAIT' END);
            PERFORM set_config('lock_timeout', v_timeout, true);
            RETURN;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
            IF clock_timestamp() >= v_end THEN
                RAISE;
            END IF;
            v_tables := ARRAY[v_tables[2], v_tables[1]];
        END;
    END LOOP;
END
$guard$;

-- Gives the trigger functions of older schemas their current names. Triggers follow a rename, so this needs no table
-- lock, and the tables that an earlier release has enforced accept entries.
DO $guard$
DECLARE
    v_function record;
BEGIN
    FOR v_function IN
        SELECT * FROM (VALUES
            ('fencing_guard_passed', 'fencing_guard_holds', '(text)'),
            ('fencing_guard_holds', 'fencing_guard_admits', '(text)'),
            ('fencing_guard_begin', 'fencing_guard_after_insert', '()'),
            ('fencing_guard_bury', 'fencing_guard_after_delete', '()')
        ) AS renamed (released, name, parameters)
    LOOP
        CONTINUE WHEN to_regprocedure('guard_schema.' || v_function.released || v_function.parameters) IS NULL
            OR to_regprocedure('guard_schema.' || v_function.name || v_function.parameters) IS NOT NULL;
        EXECUTE format('ALTER FUNCTION guard_schema.%I%s RENAME TO %I', v_function.released, v_function.parameters, v_function.name);
    END LOOP;
END
$guard$;

-- Upgrades older schemas: optional token, result column and index by age. A current table is not locked.
DO $guard$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'guard_schema.fencing_guard_operation'::regclass
        AND attname = 'result')
    THEN
        ALTER TABLE guard_schema.fencing_guard_operation ALTER COLUMN token DROP NOT NULL, ADD COLUMN result text;
    END IF;
    IF to_regclass('guard_schema.fencing_guard_operation_age') IS NULL THEN
        CREATE INDEX fencing_guard_operation_age ON guard_schema.fencing_guard_operation (done_at);
    END IF;
END
$guard$;
