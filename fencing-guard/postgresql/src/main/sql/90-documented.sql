-- ==== Documented names ===============================================================================================
-- The routines that the manual offers to scripts and operators.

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

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enforce(
    p_table regclass, p_resource text, p_lock_timeout integer DEFAULT 5000
) RETURNS void LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT guard_schema.fencing_guard_enforce_3(p_table, p_resource, p_lock_timeout);
$guard$;

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lift(p_table regclass, p_lock_timeout integer DEFAULT 5000)
RETURNS void LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT guard_schema.fencing_guard_lift_2(p_table, p_lock_timeout);
$guard$;

CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard_raise_all(p_token bigint) LANGUAGE plpgsql AS $guard$
BEGIN
    CALL guard_schema.fencing_guard3_raise(p_token);
END
$guard$;

CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard_delete_old(p_age interval, INOUT deleted bigint DEFAULT NULL)
LANGUAGE plpgsql AS $guard$
BEGIN
    CALL guard_schema.fencing_guard3_clean(p_age, deleted);
END
$guard$;
