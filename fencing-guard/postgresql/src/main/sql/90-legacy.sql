-- ==== Legacy routines ================================================================================================
-- Current clients call none of these. They serve older releases and the names that the manual documents.

-- Each update of format 1 calls this after it has locked the fence row, and needs a non-null result. Variadic, because
-- released versions of format 2 drop fencing_guard_note(text) when they start. If both exist, PostgreSQL prefers the
-- plain function.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_note(VARIADIC p_resources text[]) RETURNS text
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT p_resources[1];
$guard$;

-- The slower predecessor of fencing_guard_try_enter_2.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_try_enter(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' OR p_token > 4611686018427387904 THEN
        RETURN false;
    END IF;
    PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout),
        guard_schema.fencing_guard_limit_silence(p_idle_timeout);
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = now()
        WHERE fence.resource = p_resource AND fence.token < p_token;
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    -- an enforced table looks for the lock of the new row version, and the commit for the setting
    PERFORM set_config('fencing_guard.passed', pg_current_xact_id()::text, true)
        FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource FOR UPDATE;
    RETURN true;
END
$guard$;

-- Creates wrappers under the names that released clients, their triggers and users' SQL call. An existing function of
-- format 2 stays, so that its callers do not switch between two versions at each startup. One of format 1 is replaced,
-- because it depends on the search_path. So is fencing_guard_enforce, because a table that a migration enforces must
-- accept entries.
DO $guard$
DECLARE
    v_name record;
BEGIN
    FOR v_name IN
        SELECT released, today.* FROM (VALUES
            ('advance', 'advance_2'), ('advance_rows', 'advance_rows_2'), ('check', 'check_2'),
            ('check_all', 'check_all_2'), ('check_once', 'check_once_2'), ('confirm', 'confirm_2'),
            ('confirm_rows', 'confirm_rows_2'), ('enforce', 'enforce_3'), ('lift', 'lift_2'), ('passed', 'holds'),
            ('refuse', 'explain_refusal'), ('refused', 'refused_2'), ('still_passed', 'still_passed_2')
        ) AS names (released, name)
        JOIN pg_proc AS today ON pronamespace = 'guard_schema'::regnamespace AND proname = 'fencing_guard_' || name
        WHERE released = 'enforce' OR NOT EXISTS (SELECT FROM pg_proc AS kept
            WHERE (kept.pronamespace, kept.proname, kept.proargtypes)
                = (today.pronamespace, 'fencing_guard_' || released, today.proargtypes) AND kept.proconfig IS NOT NULL)
    LOOP
        EXECUTE format('CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_%s(%s) RETURNS %s LANGUAGE sql %s'
            || ' SET search_path = pg_catalog, pg_temp AS %L',
            v_name.released, pg_get_function_arguments(v_name.oid), pg_get_function_result(v_name.oid),
            CASE WHEN v_name.provolatile = 's' THEN 'STABLE' END,
            format('SELECT guard_schema.%I(%s)', v_name.proname, array_to_string(v_name.proargnames, ', ')));
    END LOOP;
END
$guard$;

-- Drops a function of older schemas.
DROP FUNCTION IF EXISTS guard_schema.fencing_guard_raise_floor(bigint);
