-- ==== Enforced tables ================================================================================================
-- Triggers that make an application's table reject writes whose token was not checked.

-- Raises the error for an unguarded write to an enforced table. A lock name is made of the row's values, so the message
-- has it only for a role that may read every row. PostgreSQL treats the key of a violated constraint alike. Without a
-- name, the message has the expression that computes it.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_unfenced() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_table oid := coalesce(pg_partition_root(TG_RELID), TG_RELID);
    v_name  text;
BEGIN
    -- a migration changes rows that no lock names; poolers keep the application name apart for each client
    IF current_setting('application_name') = 'fencing_guard_migration' THEN
        RETURN NULL;
    END IF;
    IF TG_OP = 'TRUNCATE' THEN
        -- a partition is usually enforced through one of its ancestors
        v_table := coalesce((SELECT tgrelid FROM pg_trigger WHERE tgname = 'fencing_guard_insert' AND tgparentid = 0
            AND tgrelid IN (SELECT relid FROM pg_partition_ancestors(TG_RELID))), TG_RELID);
        RAISE EXCEPTION 'TRUNCATE of table "%" did not pass the guard: no lock permits truncating an enforced table. Delete each row under its lock, or have the owner run in one transaction: %',
            TG_TABLE_NAME, format(
                'SELECT fencing_guard_lift(%1$L); TRUNCATE %2$s; SELECT fencing_guard_enforce(%1$L, %3$L)',
                v_table::regclass, TG_RELID::regclass, TG_ARGV[0])
            USING ERRCODE = 'FG005';
    END IF;
    IF has_table_privilege(v_table, 'SELECT') AND NOT row_security_active(v_table) THEN
        IF TG_OP <> 'INSERT' THEN
            v_name := guard_schema.fencing_guard_resource(OLD);
        END IF;
        IF TG_OP = 'INSERT' OR TG_OP = 'UPDATE' AND guard_schema.fencing_guard_admits(v_name) THEN
            v_name := guard_schema.fencing_guard_resource(NEW);
        END IF;
    END IF;
    -- a value can be far longer than any lock name
    v_name := CASE WHEN octet_length(v_name) <= 2048 THEN quote_literal(v_name) END;
    RAISE EXCEPTION '% of table "%" did not pass the guard. Write under the lock of the row, whose name is %. To repair it by hand, stop its holder, and first run in the same transaction: SELECT fencing_guard_check(resource, token, holder, 5000, 600000) FROM fencing_guard WHERE resource = %; if that finds no row, the owner must lift the table and enforce it again',
        TG_OP, TG_TABLE_NAME, coalesce(v_name, 'the result of ' || TG_ARGV[0]), coalesce(v_name, '$$the lock name$$')
        USING ERRCODE = 'FG005', HINT = 'check the row''s resource first, in the same transaction: ' || TG_ARGV[0];
END
$guard$;

-- Serialises enforce and lift for one table, with an advisory lock and a bounded wait.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lock_table(p_table regclass, p_lock_timeout integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
    PERFORM pg_advisory_xact_lock(1702261349, (p_table::oid::bigint - 2147483648)::integer);
END
$guard$;

-- Makes a table reject every write that did not pass the guard in the same transaction. The resource is an SQL
-- expression over the columns of a row, and must name objects outside pg_catalog with their schema. Idempotent. It
-- waits for the table only if a trigger is missing, is disabled or has another expression. The triggers' condition is
-- an overload of fencing_guard_resource, in which the usual row costs one cached query.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enforce(
    p_table regclass, p_resource text, p_lock_timeout integer DEFAULT 5000
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_name      text;
    v_table     text;
    v_condition text;
    v_args      bytea := convert_to(p_resource, getdatabaseencoding()) || decode('00', 'hex');
    v_wanted    record;
BEGIN
    PERFORM guard_schema.fencing_guard_lock_table(p_table, p_lock_timeout);
    SELECT class.relname, format('%I.%I', space.nspname, class.relname) INTO STRICT v_name, v_table
    FROM pg_class AS class JOIN pg_namespace AS space ON space.oid = class.relnamespace WHERE class.oid = p_table;
    v_condition := format('guard_schema.fencing_guard_resource(%1$s, %1$s)', v_table);
    -- The parameters are the row before and after the write. The added line break ends a comment in the expression.
    EXECUTE format('CREATE OR REPLACE FUNCTION %s RETURNS boolean LANGUAGE plpgsql VOLATILE'
        || ' SET search_path = pg_catalog, pg_temp SET standard_conforming_strings = on AS %L',
        v_condition, format($body$#variable_conflict use_column
            BEGIN
                IF current_user = session_user OR NOT guard_schema.fencing_guard_needs_login('{SELECT}') THEN
                    PERFORM FROM guard_schema.fencing_guard AS fence,
                        (SELECT (%2$s)::text COLLATE "C" FROM (SELECT ($1).*) AS %3$I) AS before (resource),
                        (SELECT (%2$s)::text COLLATE "C" FROM (SELECT ($2).*) AS %3$I) AS after (resource)
                    WHERE %1$L::regclass IS NOT NULL AND pg_typeof($1) = %1$L::regtype AND fence.resource = before.resource
                        AND CASE WHEN fence.resource = after.resource THEN fence.xmax = pg_current_xact_id_if_assigned()::xid
                            OR strpos(current_setting('fencing_guard.entered', true),
                                guard_schema.fencing_guard_entry(fence.resource, fence.token, fence.holder)) > 0 END;
                    IF FOUND THEN
                        RETURN true;
                    END IF;
                END IF;
                RETURN guard_schema.fencing_guard_admits(guard_schema.fencing_guard_resource($1))
                    AND guard_schema.fencing_guard_admits(guard_schema.fencing_guard_resource($2));
            END$body$, v_table, p_resource || chr(10), v_name));
    EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO PUBLIC', v_condition);
    -- AFTER triggers see the final row, which no other trigger can change
    FOR v_wanted IN
        SELECT operation, sides, name, installed.oid AS existing, ARRAY(
            SELECT refobjid FROM pg_depend WHERE classid = 'pg_trigger'::regclass AND objid = installed.oid
                AND refclassid = 'pg_proc'::regclass AND tgenabled IN ('O', 'A') AND tgargs = v_args) AS calls
        FROM (VALUES
            ('fencing_guard_insert', 'INSERT', 'NEW, NEW'),
            ('fencing_guard_update', 'UPDATE', 'OLD, NEW'),
            ('fencing_guard_delete', 'DELETE', 'OLD, OLD')
        ) AS written (name, operation, sides)
        LEFT JOIN pg_trigger AS installed ON tgrelid = p_table AND tgname = name
    LOOP
        CONTINUE WHEN v_condition::regprocedure::oid = ANY (v_wanted.calls);
        -- the trigger of an earlier release is only slower, which is no reason to wait for a table in use
        IF 'guard_schema.fencing_guard_admits(text)'::regprocedure::oid = ANY (v_wanted.calls) THEN
            BEGIN
                EXECUTE format('LOCK TABLE %s NOWAIT', v_table);
            EXCEPTION WHEN lock_not_available THEN
                CONTINUE;
            END;
        END IF;
        IF v_wanted.existing IS NOT NULL THEN
            EXECUTE format('DROP TRIGGER %s ON %s', v_wanted.name, v_table);
        END IF;
        EXECUTE format('CREATE TRIGGER %s AFTER %s ON %s FOR EACH ROW'
            || ' WHEN (guard_schema.fencing_guard_resource(%s) IS NOT TRUE)'
            || ' EXECUTE FUNCTION guard_schema.fencing_guard_unfenced(%L)',
            v_wanted.name, v_wanted.operation, v_table, v_wanted.sides, p_resource);
    END LOOP;
    -- A session caches the plan of this function, including the columns of the row. The plan names the table, so
    -- altering the table invalidates it. A renamed table rejects writes until it is enforced again, because the old
    -- name may mean another table.
    EXECUTE format('CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_resource(%s) RETURNS text LANGUAGE sql STABLE'
        || ' SET search_path = pg_catalog, pg_temp SET standard_conforming_strings = on AS %L', v_table, format(
            E'SELECT CASE WHEN %1$L::regclass IS NOT NULL AND pg_typeof($1) = %1$L::regtype THEN (%2$s\n)::text END'
            || ' FROM (SELECT ($1).*) AS %3$I', v_table, p_resource, v_name));
    EXECUTE format('GRANT EXECUTE ON FUNCTION guard_schema.fencing_guard_resource(%s) TO PUBLIC', v_table);
    IF EXISTS (SELECT FROM pg_proc JOIN pg_type ON pg_type.oid = proargtypes[0]
        WHERE proname = 'fencing_guard_resource' AND pronamespace = 'guard_schema'::regnamespace AND typrelid = p_table
            AND proowner NOT IN (
                SELECT oid FROM pg_roles WHERE rolname = current_user
                UNION ALL SELECT relowner FROM pg_class WHERE oid = p_table))
    THEN
        RAISE EXCEPTION 'the function fencing_guard_resource(%) belongs to another role', v_table USING ERRCODE = 'FG009';
    END IF;
    -- a partition can be truncated by itself
    FOR v_wanted IN
        SELECT relid AS relation, installed.oid AS existing
        FROM (SELECT p_table AS relid UNION SELECT relid FROM pg_partition_tree(p_table)) AS parts
        LEFT JOIN pg_trigger AS installed ON tgrelid = relid AND tgname = 'fencing_guard_truncate'
        WHERE (tgenabled IN ('O', 'A') AND tgargs = v_args) IS NOT TRUE
    LOOP
        IF v_wanted.existing IS NOT NULL THEN
            EXECUTE format('DROP TRIGGER fencing_guard_truncate ON %s', v_wanted.relation);
        END IF;
        EXECUTE format('CREATE TRIGGER fencing_guard_truncate BEFORE TRUNCATE ON %s'
            || ' EXECUTE FUNCTION guard_schema.fencing_guard_unfenced(%L)', v_wanted.relation, p_resource);
    END LOOP;
    -- a partition's copy of a trigger can be switched off by itself
    FOR v_wanted IN
        SELECT tgname AS name, tgrelid::regclass AS relation FROM pg_trigger
        WHERE tgrelid IN (SELECT relid FROM pg_partition_tree(p_table)) AND tgenabled NOT IN ('O', 'A')
            AND tgfoid = 'guard_schema.fencing_guard_unfenced'::regproc
    LOOP
        EXECUTE format('ALTER TABLE %s ENABLE TRIGGER %I', v_wanted.relation, v_wanted.name);
    END LOOP;
END
$guard$;

-- Makes a table accept unguarded writes again. Idempotent.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lift(p_table regclass, p_lock_timeout integer DEFAULT 5000)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_dropped record;
BEGIN
    PERFORM guard_schema.fencing_guard_lock_table(p_table, p_lock_timeout);
    FOR v_dropped IN
        SELECT tgname AS name, tgrelid::regclass AS relation FROM pg_trigger
        WHERE tgrelid IN (SELECT p_table UNION SELECT relid FROM pg_partition_tree(p_table))
            AND tgfoid = 'guard_schema.fencing_guard_unfenced'::regproc AND tgparentid = 0
    LOOP
        EXECUTE format('DROP TRIGGER %I ON %s', v_dropped.name, v_dropped.relation);
    END LOOP;
    FOR v_dropped IN
        SELECT pg_proc.oid::regprocedure AS signature FROM pg_proc JOIN pg_type ON pg_type.oid = proargtypes[0]
        WHERE proname = 'fencing_guard_resource' AND pronamespace = 'guard_schema'::regnamespace AND typrelid = p_table
    LOOP
        EXECUTE format('DROP FUNCTION %s', v_dropped.signature);
    END LOOP;
END
$guard$;
