-- ==== Documented names ===============================================================================================
-- The names under which the manual offers the advance and the check to scripts.

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_advance(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer
) RETURNS void LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT guard_schema.fencing_guard_advance_2(p_resource, p_token, p_holder, p_lock_timeout);
$guard$;

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS void LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT guard_schema.fencing_guard_check_2(p_resource, p_token, p_holder, p_lock_timeout, p_idle_timeout);
$guard$;
