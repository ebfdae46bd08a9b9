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
