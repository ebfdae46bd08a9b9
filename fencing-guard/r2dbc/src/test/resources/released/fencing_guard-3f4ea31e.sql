-- The tables and functions of the fencing guard, for PostgreSQL 13 and newer. Idempotent: it changes no fence row.
--
-- The build concatenates the files in src/main/sql into this script. A part cannot run alone: this header opens the
-- string v_objects, and the installer at the end executes it, with the real schema in place of guard_schema.
--
-- fence        a resource's row in fencing_guard, with the highest token and its holder; to advance is to raise it
-- floor        the row with the empty name, which keeps the highest deleted token; a new fence must start above it
-- entry        a shared advisory lock that an application's transaction takes on a resource before its token is checked
-- exclude      to wait for a resource's entries, and terminate the sessions that keep them for too long
-- global lock  the advisory lock of the empty name, which blocks all new entries while many fences change
-- first use    a transaction of lockAndWrite that creates a fence; others see only its advisory lock until it commits
-- raise lock   an advisory lock that the creator of a fence takes in shared mode, and a raise of all fences exclusively
-- format 1, 2  the schema of the first release, and that of all later ones
--
-- called by                  routines (fencing_guard_...)
-- -------------------------  ------------------------------------------------------------------------------------------
-- this release               advance_rows_2, try_enter_2, check_all_2, check_once_2, check_commit, confirm_2,
--                            confirm_rows_2, refused_2, explain_refusal, fencing_guard3_still_passed,
--                            fencing_guard3_enter_2, enter_session_2, leave_session, end_stuck_2, once, remember,
--                            forget, operation_name, enforce_3, lift_2, fence_rows, try_advance_2, await_first_use,
--                            first_user
-- this release, fast forms   advance_3 (of advance_2), check_3 (of check_2),
--                            enter_prepared_2 (of fencing_guard3_enter_2), try_enter_3 (of try_enter_2)
-- this release, as fallback  fencing_guard3_enter, enter_prepared, enter_session, end_stuck
-- operators and users        advance, check, enforce, lift, fencing_guard3_raise, raise, lower, fencing_guard3_clean,
--                            clean
-- triggers                   keep, before_write_2, exclude_former_2, after_insert, after_delete, merge_floor, shorten,
--                            unfenced
-- other routines             advance_2, advance_as_login, try_advance, check_2, still_passed_2, require_token, stale,
--                            limit_lock_waits, limit_silence, probe_client, key, entry, needs_login, terminate,
--                            terminate_as_login, spares_sessions, entered_sessions, exclude_2, is_vacant, revoke_2,
--                            vet_2, lay_floor, holds, admits, admits_as_login, await_entry, require_fresh,
--                            enter_as_login, lock_table, enforce_2, of_key_2, rows_2, require_right, vet_raise,
--                            lift_floor, raise_batch, raise_entered, begin_cleaning, clean_batch, triggers,
--                            enter_uncached, raise_key, await_new_fences
-- only older releases        advance_rows, check_all, check_once, confirm, confirm_rows, passed, refuse, refused,
--                            still_passed, try_enter, note, before_write, exclude_former
--
-- A client uses the fallbacks until this script has run. A lock store in the same schema calls try_advance_2.
--
-- The script is one statement, so it is atomic even if a tool splits scripts. Every called object is in pg_catalog or
-- is named with its schema, so objects that other users create on the search_path are never called (CVE-2018-1058). The
-- role needs CREATE on the schema, and must own any existing objects of the guard.
--
-- Spring's script runner removes comments and line breaks, so no statement may depend on a line break.
--
-- A released version installs its own functions whenever it starts. A function whose behaviour differs from that of a
-- release therefore has a new name, and so have its callers. One that is only faster keeps its name, as do those that
-- handle a first use, which a release must restore together. The names of procedures start with "fencing_guard3_",
-- because released scripts run GRANT ON FUNCTION for each "fencing_guard_", which would fail.
--
-- The frequently called routines have no SET search_path, which is costly. Each of their operators, functions and types
-- names its schema instead. They use no IN, BETWEEN, NULLIF, IS DISTINCT FROM or "CASE x WHEN", which hide an operator.
-- They assign to v_unused because that is cheaper than PERFORM.
DO $install$
DECLARE
    v_path    pg_catalog.text := pg_catalog.current_setting('search_path');
    v_timeout pg_catalog.text := pg_catalog.current_setting('lock_timeout');
    v_logging pg_catalog.text := pg_catalog.current_setting('client_min_messages');
    v_fence   pg_catalog.oid;
    v_schema  pg_catalog.text;
    v_first   pg_catalog.text;
    v_foreign pg_catalog.text;
    v_owner   pg_catalog.regrole;
    v_earlier pg_catalog.oid[];
    v_routine pg_catalog.regprocedure;
    v_objects pg_catalog.text := $objects$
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

-- Renames the trigger functions to names that no released version replaces. Triggers follow a rename, so this needs no
-- table lock, and the tables that a release has enforced accept entries.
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
-- ==== Common functions ===============================================================================================
-- Errors, timeouts and lock keys that the other sections share.

-- Rejects a token above MAX_TOKEN of the guard. The limit is far above any clock, even in nanoseconds, and far below
-- the end of bigint, so a higher number always exists.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_require_token(p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF p_token > 4611686018427387904 THEN
        RAISE EXCEPTION 'token must be at most 4611686018427387904, but was %', p_token
            USING ERRCODE = 'FG008';
    END IF;
END
$guard$;

-- Raises the stale-token error. Clients of all versions parse this message, so it must not change.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_stale(p_resource text, p_token bigint, p_highest bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RAISE EXCEPTION 'token % of resource "%" is stale: the highest is %', p_token, p_resource, p_highest
        USING ERRCODE = 'FG001';
END
$guard$;

-- Sets the lock timeout of this transaction, unless the session has one.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF current_setting('lock_timeout') = '0' THEN
        PERFORM set_config('lock_timeout', p_lock_timeout::text, true);
    END IF;
END
$guard$;

-- Shortens the session's TCP keepalive, so that the server notices within two minutes that the client's host has
-- vanished. The operating system's default is two hours, and no idle timeout runs in the middle of a request. Current
-- clients first make these settings for their transaction only, so this function changes nothing for them.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_probe_client() RETURNS void LANGUAGE plpgsql AS $guard$
BEGIN
    IF pg_catalog.current_setting('tcp_keepalives_idle')::pg_catalog.int4 OPERATOR(pg_catalog.>) 30 THEN
        PERFORM pg_catalog.set_config('tcp_keepalives_idle', '30', false),
            pg_catalog.set_config('tcp_keepalives_interval', '10', false);
    END IF;
END
$guard$;

-- Sets the idle timeout of this transaction, unless the session has a shorter one. A longer one is usually a server
-- default that knows nothing of leases.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_limit_silence(p_idle_timeout integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_own interval := current_setting('idle_in_transaction_session_timeout');
BEGIN
    IF v_own = '0' OR v_own > make_interval(secs => p_idle_timeout / 1000.0) THEN
        PERFORM set_config('idle_in_transaction_session_timeout', p_idle_timeout::text, true);
    END IF;
END
$guard$;

-- Returns the key of a resource's advisory lock. An entry takes this lock in shared mode, and each change of the fence
-- takes it exclusively. The key of the empty name is the global lock, which blocks all new entries while many fences
-- change. The schema and the hash seed keep the keys apart from those of other guards and of applications.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_key(p_resource text) RETURNS bigint
LANGUAGE sql IMMUTABLE AS $guard$
    SELECT pg_catalog.hashtextextended(
        pg_catalog.textcat('guard_schema.', p_resource) COLLATE pg_catalog."C", 7311294206452915847);
$guard$;

-- Returns the key of the raise lock.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_raise_key() RETURNS bigint LANGUAGE sql IMMUTABLE AS $guard$
    SELECT pg_catalog.int8not(guard_schema.fencing_guard_key(''));
$guard$;

-- Returns the marker that records an entry in the settings fencing_guard.entered and fencing_guard.entered_session.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_entry(p_resource text, p_token bigint, p_holder text) RETURNS text
LANGUAGE sql STABLE AS $guard$
    SELECT pg_catalog.concat(' ', p_token, '@', p_holder, ':', guard_schema.fencing_guard_key(p_resource), ' ');
$guard$;

-- Returns whether SET ROLE has taken away one of these privileges on the fences. The caller then continues in a
-- function whose name ends in "_as_login". That grants nothing new, because a session can always reset its role.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_needs_login(p_rights text[]) RETURNS boolean
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_table regclass := 'guard_schema.fencing_guard';
    v_right text;
BEGIN
    FOREACH v_right IN ARRAY p_rights LOOP
        IF NOT has_table_privilege(v_table, v_right) AND has_table_privilege(session_user, v_table, v_right) THEN
            RETURN true;
        END IF;
    END LOOP;
    RETURN false;
END
$guard$;
-- ==== Session termination ============================================================================================
-- When a fence changes, the previous holder's open transactions must finish first. These functions wait for them, and
-- terminate their sessions if they take too long. The triggers on fencing_guard start that wait, whoever changes the
-- fence.

-- Terminates a session with the privileges of the login role, which owns its sessions whatever role they have set.
-- Returns null unless the current role or the login role may update the fences: an API such as PostgREST lets callers
-- who cannot reset their role call functions. A SET clause for the role would hide the current role from that check.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_terminate_as_login(p_pid integer) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_role  text := current_setting('role');
    v_ended boolean;
BEGIN
    IF has_any_column_privilege('guard_schema.fencing_guard', 'UPDATE')
        OR has_any_column_privilege(session_user, 'guard_schema.fencing_guard', 'UPDATE')
    THEN
        PERFORM set_config('role', 'none', true);
        v_ended := pg_terminate_backend(p_pid);
        PERFORM set_config('role', v_role, true);
    END IF;
    RETURN v_ended;
END
$guard$;

-- Terminates a session. Returns false if it is already gone, and null if neither the current role nor the login role
-- has the privilege.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_terminate(p_pid integer) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    BEGIN
        RETURN pg_terminate_backend(p_pid);
    EXCEPTION WHEN insufficient_privilege THEN
        RETURN guard_schema.fencing_guard_terminate_as_login(p_pid);
    END;
EXCEPTION WHEN insufficient_privilege THEN
    RETURN NULL;
END
$guard$;

-- Returns whether the administrator has forbidden terminating sessions, by creating a function or procedure named
-- fencing_guard_ends_no_session. It only has to exist: no script creates, calls or drops it.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_spares_sessions() RETURNS boolean
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT to_regprocedure('guard_schema.fencing_guard_ends_no_session()') IS NOT NULL;
$guard$;

-- Returns the other sessions that have entered a resource, or null if this role may not read the server's locks.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_entered_sessions(p_key bigint) RETURNS integer[]
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RETURN ARRAY(
        SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND mode = 'ShareLock' AND granted
            AND (classid::bigint << 32 | objid::bigint) = p_key AND pid <> pg_backend_pid()
            AND database = (SELECT oid FROM pg_database WHERE datname = current_database()));
EXCEPTION WHEN insufficient_privilege THEN
    RETURN NULL;
END
$guard$;

-- Waits for the transactions that have entered a resource, and keeps new ones out until the commit. The wait is limited
-- by lock_timeout, or five seconds without one. After a grace period of a fifth of that time, at most a second, the
-- remaining sessions are terminated. Both periods are shortened to fit statement_timeout and transaction_timeout, which
-- would otherwise cancel every new holder before it terminates anything. Clients parse the warning, so it must not
-- change.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_exclude_2(p_resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = warning AS $guard$
DECLARE
    v_key      bigint := guard_schema.fencing_guard_key(p_resource);
    v_timeout  text := current_setting('lock_timeout');
    v_wait     interval := coalesce(nullif(v_timeout, '0'), '5s');
    v_allowed  interval := least(nullif(current_setting('statement_timeout'), '0')::interval,
        nullif(current_setting('transaction_timeout', true), '0')::interval);
    v_grace    interval := least(v_wait / 5, v_allowed / 5, '1s');
    v_end      timestamptz := clock_timestamp() + least(v_wait, v_allowed * 0.8);
    v_millis   integer;
    v_sessions integer[];
    v_pid      integer;
    v_ended    integer[] := '{}';
    v_obstacle text;
BEGIN
    IF pg_try_advisory_xact_lock(v_key) THEN
        RETURN;
    END IF;
    LOOP
        BEGIN
            v_millis := extract(epoch FROM least(v_grace, v_end - clock_timestamp())) * 1000;
            PERFORM set_config('lock_timeout', greatest(v_millis, 1)::text, true);
            PERFORM pg_advisory_xact_lock(v_key);
            PERFORM set_config('lock_timeout', v_timeout, true);
            RETURN;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
            v_sessions := guard_schema.fencing_guard_entered_sessions(v_key);
        END;
        v_obstacle := CASE WHEN v_sessions IS NULL THEN format(': grant SELECT on pg_locks to %I', current_user) END;
        FOREACH v_pid IN ARRAY coalesce(v_sessions, '{}') LOOP
            CONTINUE WHEN v_pid = ANY (v_ended);
            IF guard_schema.fencing_guard_spares_sessions() THEN
                v_obstacle := format(' in session %s, and fencing_guard_ends_no_session forbids ending it', v_pid);
                CONTINUE;
            END IF;
            CASE guard_schema.fencing_guard_terminate(v_pid)
                WHEN true THEN
                    v_ended := v_ended || v_pid;
                    RAISE WARNING 'ended session %, whose transaction outlasted its lease of "%"', v_pid, p_resource
                        USING ERRCODE = '01FG0';
                WHEN false THEN
                    NULL;
                ELSE
                    v_obstacle := format(
                        ' in session %s: grant pg_signal_backend to %I, or end that session', v_pid, session_user);
            END CASE;
        END LOOP;
        EXIT WHEN clock_timestamp() >= v_end;
    END LOOP;
    RAISE lock_not_available
        USING MESSAGE = format('an earlier holder of "%s" still has an open transaction%s', p_resource, v_obstacle);
END
$guard$;

-- Returns the session that is running the first use of a resource, or null. That session holds the resource's advisory
-- lock and has written to the table, but no fence is visible.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_first_user(p_resource text) RETURNS integer
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF EXISTS (SELECT FROM guard_schema.fencing_guard WHERE resource = p_resource) THEN
        RETURN NULL;
    END IF;
    RETURN (SELECT pid FROM pg_locks
        WHERE granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        GROUP BY pid HAVING bool_or(relation = 'guard_schema.fencing_guard'::regclass AND mode = 'RowExclusiveLock')
            AND bool_or(locktype = 'advisory' AND objsubid = 1 AND mode = 'ExclusiveLock'
                AND (classid::bigint << 32 | objid::bigint) = guard_schema.fencing_guard_key(p_resource)));
END
$guard$;

-- Terminates the session that has locked a fence row below the token or is creating the fence, if it has stalled in the
-- middle of a request or a reply, where no idle timeout runs. A holder with a valid lease calls this after its wait for
-- the row has timed out.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_end_stuck(p_resource text, p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = warning SET role = 'none' AS $guard$
DECLARE
    v_pid integer;
BEGIN
    SELECT session.pid INTO v_pid FROM pg_stat_activity AS session
    WHERE (session.pid = (SELECT guard_schema.fencing_guard_first_user(p_resource)) OR session.backend_xid = (
            SELECT fence.xmax FROM guard_schema.fencing_guard AS fence
            WHERE fence.resource = p_resource AND fence.token < p_token))
        AND session.state = 'active' AND session.wait_event IN ('ClientRead', 'ClientWrite')
        AND session.state_change < now() - interval '1 s';
    IF FOUND AND guard_schema.fencing_guard_terminate(v_pid) THEN
        RAISE WARNING 'ended session %, whose transaction outlasted its lease of "%"', v_pid, p_resource
            USING ERRCODE = '01FG0';
    END IF;
END
$guard$;

-- Calls fencing_guard_end_stuck if terminating is allowed and the session also holds a lock on the table. The row's
-- xmax alone is no proof: after shared locks it is a multixact id, which can equal an unrelated transaction id.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_end_stuck_2(p_resource text, p_token bigint) RETURNS void
LANGUAGE sql SET search_path = pg_catalog, pg_temp SET role = 'none' AS $guard$
    SELECT guard_schema.fencing_guard_end_stuck(p_resource, p_token)
    WHERE NOT guard_schema.fencing_guard_spares_sessions() AND (EXISTS (
        SELECT FROM guard_schema.fencing_guard AS fence
        JOIN pg_stat_activity AS session ON session.backend_xid = fence.xmax AND session.datname = current_database()
        JOIN pg_locks AS held ON held.pid = session.pid AND held.relation = fence.tableoid
        WHERE fence.resource = p_resource AND held.mode IN ('RowShareLock', 'RowExclusiveLock'))
        OR guard_schema.fencing_guard_first_user(p_resource) IS NOT NULL);
$guard$;

-- Returns whether no other session holds the resource's advisory lock. The lock is released at once, so that it
-- occupies no slot in the server's lock table.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_is_vacant(p_resource text) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_key bigint := guard_schema.fencing_guard_key(p_resource);
BEGIN
    RETURN CASE WHEN pg_try_advisory_lock(v_key) THEN pg_advisory_unlock(v_key) ELSE false END;
END
$guard$;
-- ==== Trigger functions ==============================================================================================
-- The triggers on fencing_guard call these functions. Whichever client or SQL writes the table, a fence only rises, an
-- update waits for entered transactions and terminates their sessions after a grace period, and a deleted token is
-- remembered in the floor.

-- Rejects any change that would lower a fence.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_keep() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RAISE EXCEPTION 'the fence only rises: % of fencing_guard refused. If a test empties all tables, leave out those whose names start with fencing_guard or reactive_lock', TG_OP
        USING ERRCODE = 'FG006';
END
$guard$;

-- Excludes the entries of a fence that loses its holder. One statement can revoke all fences, and the server's lock
-- table has no room for an advisory lock on each. After 100 fences, the global lock therefore keeps new entries out
-- instead. A replica takes it at once, because a subscription's worker can reset the counter after each row.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_revoke_2(p_resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_revoked integer := coalesce(nullif(current_setting('fencing_guard.revoked', true), ''), '0');
BEGIN
    IF v_revoked < 100 AND current_setting('session_replication_role') <> 'replica' THEN
        PERFORM set_config('fencing_guard.revoked', (v_revoked + 1)::text, true);
    ELSE
        PERFORM pg_advisory_xact_lock(guard_schema.fencing_guard_key(''));
        IF guard_schema.fencing_guard_is_vacant(p_resource) THEN
            RETURN;
        END IF;
    END IF;
    PERFORM guard_schema.fencing_guard_exclude_2(p_resource);
END
$guard$;

-- Validates a written row, and excludes entries if its fence changes. The old values of a new row are null.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_vet_2(
    p_resource text, p_token bigint, p_holder text, p_old_token bigint, p_old_holder text
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_stack text;
BEGIN
    IF p_token < p_old_token OR (p_token = p_old_token AND p_holder NOT IN (p_old_holder, repeat('0', 32))) THEN
        -- fencing_guard_lower switches fencing_guard_rise off, and a replica repeats what its source has allowed
        IF current_setting('session_replication_role') <> 'replica' AND NOT EXISTS (SELECT FROM pg_trigger
            WHERE tgrelid = 'guard_schema.fencing_guard'::regclass AND tgname = 'fencing_guard_rise' AND tgenabled = 'D')
        THEN
            RAISE EXCEPTION 'the fence only rises: UPDATE of fencing_guard refused' USING ERRCODE = 'FG006';
        END IF;
    END IF;
    IF (p_token <= 0 AND p_resource <> '') OR p_holder !~ '^[0-9a-f]{32}$' THEN
        RAISE EXCEPTION 'a fence needs a positive token and a holder of 32 hexadecimal digits, but had % and "%"',
            p_token, p_holder USING ERRCODE = 'check_violation';
    END IF;
    IF p_resource = '' THEN
        -- the oldest scripts restore a raise that ignores the raise lock, but keep fencing_guard_after_insert
        GET DIAGNOSTICS v_stack = PG_CONTEXT;
        PERFORM pg_advisory_xact_lock(guard_schema.fencing_guard_raise_key()) WHERE v_stack ~ 'fencing_guard_raise';
        RETURN;
    ELSIF ((p_token, p_holder) <> (p_old_token, p_old_holder)) IS NOT TRUE THEN
        RETURN;
    ELSIF p_holder <> repeat('0', 32) THEN
        PERFORM guard_schema.fencing_guard_exclude_2(p_resource);
        RETURN;
    ELSIF pg_trigger_depth() > 1 THEN
        -- a new row that is raised to the floor gives nobody the resource; an application's trigger may revoke
        GET DIAGNOSTICS v_stack = PG_CONTEXT;
        IF v_stack ~ 'fencing_guard_(after_insert|begin)[(]' THEN
            RETURN;
        END IF;
    END IF;
    PERFORM guard_schema.fencing_guard_revoke_2(p_resource);
END
$guard$;

-- Runs before each INSERT and UPDATE of a fence, so that clients of all versions exclude entered transactions. It
-- replaces CHECK constraints and a WHEN clause, which the server would parse and plan again for each statement.
--
-- Two cases skip fencing_guard_vet_2. The first is a valid holder that creates a fence, or advances one that nobody has
-- entered. An INSERT must not keep the advisory lock, or restoring a dump would fill the server's lock table. The
-- second is a raise of all fences, which excludes the entries itself.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_before_write_2() RETURNS trigger LANGUAGE plpgsql AS $guard$
BEGIN
    IF (NEW.token OPERATOR(pg_catalog.>) coalesce(OLD.token, 0)) IS TRUE
        AND pg_catalog.octet_length(NEW.holder) OPERATOR(pg_catalog.=) 32
        AND pg_catalog.btrim(pg_catalog.textsend(NEW.holder), '0123456789abcdef'::pg_catalog.bytea)
            OPERATOR(pg_catalog.=) ''::pg_catalog.bytea
        AND NEW.holder OPERATOR(pg_catalog.<>) '00000000000000000000000000000000'
        AND (OLD.token IS NULL OR pg_catalog.pg_try_advisory_xact_lock(guard_schema.fencing_guard_key(NEW.resource)))
    THEN
        RETURN NEW;
    END IF;
    IF NEW.token OPERATOR(pg_catalog.>) OLD.token AND NEW.holder OPERATOR(pg_catalog.=) '00000000000000000000000000000000'
        AND pg_catalog.current_setting('fencing_guard.raising', true)
            OPERATOR(pg_catalog.=) pg_catalog.pg_current_xact_id()::pg_catalog.text
    THEN
        RETURN NEW;
    END IF;
    PERFORM guard_schema.fencing_guard_vet_2(NEW.resource, NEW.token, NEW.holder, OLD.token, OLD.holder);
    RETURN NEW;
END
$guard$;

-- Runs after an INSERT, and excludes the transactions that entered a deleted fence of the same name. Nobody can enter
-- an uncommitted row, so a free advisory lock is released at once. Triggers fire in name order, so
-- fencing_guard_after_insert has already removed the holder of a stale token, which then terminates no session.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_exclude_former_2() RETURNS trigger LANGUAGE plpgsql AS $guard$
BEGIN
    IF NEW.resource OPERATOR(pg_catalog.=) ''
        OR (pg_catalog.pg_try_advisory_lock(guard_schema.fencing_guard_key(NEW.resource))
            AND pg_catalog.pg_advisory_unlock(guard_schema.fencing_guard_key(NEW.resource)))
    THEN
        RETURN NULL;
    END IF;
    PERFORM guard_schema.fencing_guard_exclude_2(fence.resource) FROM guard_schema.fencing_guard AS fence
    WHERE fence.resource OPERATOR(pg_catalog.=) NEW.resource
        AND fence.holder OPERATOR(pg_catalog.<>) '00000000000000000000000000000000';
    RETURN NULL;
END
$guard$;

-- Ensures that the floor exists and is visible to the caller. A transaction with an older snapshot fails as retryable.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lay_floor() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    INSERT INTO guard_schema.fencing_guard (resource, token, holder) VALUES ('', 0, repeat('0', 32))
    ON CONFLICT (resource) DO NOTHING;
END
$guard$;

-- Raises the floor to the highest deleted token, so that no resource can restart below it.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_after_delete() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_highest bigint;
BEGIN
    SELECT max(gone.token) INTO v_highest FROM gone;
    IF v_highest IS NOT NULL THEN
        PERFORM guard_schema.fencing_guard_require_token(v_highest);
        PERFORM guard_schema.fencing_guard_lay_floor();
        UPDATE guard_schema.fencing_guard AS fence SET token = v_highest, advanced_at = now()
        WHERE fence.resource = '' AND fence.token < v_highest;
    END IF;
    RETURN NULL;
END
$guard$;

-- Makes a new or recreated resource start above all deleted tokens. A row that is restored below the floor is raised to
-- it and has no holder, so its former holder must acquire again.
--
-- A raise must wait for this row's commit, so the transaction holds the raise lock, or else locks the floor. Cleanup
-- need not wait: the INSERT has waited for any deletion of the same name, and a new snapshot shows that deletion's
-- floor. Above READ COMMITTED there is no new snapshot, and only a row lock detects that the floor has changed.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_after_insert() RETURNS trigger LANGUAGE plpgsql AS $guard$
DECLARE
    v_stack pg_catalog.text;
    v_floor pg_catalog.int8;
BEGIN
    IF pg_catalog.current_setting('transaction_isolation') OPERATOR(pg_catalog.=) 'read committed'
        AND pg_catalog.pg_try_advisory_xact_lock_shared(guard_schema.fencing_guard_raise_key())
    THEN
        SELECT token INTO v_floor FROM guard_schema.fencing_guard WHERE resource OPERATOR(pg_catalog.=) '';
    ELSE
        SELECT token INTO v_floor FROM guard_schema.fencing_guard WHERE resource OPERATOR(pg_catalog.=) '' FOR SHARE;
    END IF;
    IF NOT FOUND THEN
        PERFORM guard_schema.fencing_guard_lay_floor();
        SELECT token INTO v_floor FROM guard_schema.fencing_guard WHERE resource OPERATOR(pg_catalog.=) '' FOR SHARE;
    END IF;
    IF NEW.token OPERATOR(pg_catalog.<=) v_floor THEN
        UPDATE guard_schema.fencing_guard AS fence SET token = v_floor, holder = '00000000000000000000000000000000'
        WHERE fence.resource OPERATOR(pg_catalog.=) NEW.resource;
        -- the advance of format 1 does not read its row again: it relies on this trigger to reject the token
        GET DIAGNOSTICS v_stack = PG_CONTEXT;
        IF pg_catalog.strpos(v_stack, 'fencing_guard_advance(text,') OPERATOR(pg_catalog.>) 0 THEN
            PERFORM guard_schema.fencing_guard_stale(NEW.resource, NEW.token, v_floor);
        END IF;
    END IF;
    RETURN NULL;
END
$guard$;

-- Merges a restored floor into the existing one, and keeps the higher token.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_merge_floor() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource = '' FOR UPDATE;
    IF NOT FOUND THEN
        RETURN NEW;
    END IF;
    UPDATE guard_schema.fencing_guard AS fence SET token = NEW.token, advanced_at = now()
    WHERE fence.resource = '' AND fence.token < NEW.token;
    RETURN NULL;
END
$guard$;
-- ==== Maintenance ====================================================================================================
-- The administrator's routines: raising all fences after a restore, revoking or lowering one, and deleting old ones.

-- Fails unless the caller may execute the given function, which is reserved for the owner. The privileges of newer
-- routines cannot be used for this, because a released script grants them to all roles.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_require_right(p_function regprocedure) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF NOT has_function_privilege(p_function, 'EXECUTE') THEN
        RAISE insufficient_privilege USING MESSAGE = format('permission denied for function %s', p_function);
    END IF;
END
$guard$;

-- Rejects a raise that leaves no room for further tokens: a lock store follows the fences up, and nothing lowers its
-- counters. Warns about a raise that is probably too low.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_vet_raise(p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = warning AS $guard$
DECLARE
    v_highest bigint;
BEGIN
    PERFORM guard_schema.fencing_guard_require_right('guard_schema.fencing_guard_raise(bigint)');
    IF (p_token <= 4600000000000000000) IS NOT TRUE THEN
        RAISE EXCEPTION 'a raise must leave room for further tokens: its number must be at most 4600000000000000000, but was %',
            p_token USING ERRCODE = 'FG008';
    END IF;
    SELECT max(fence.token) INTO v_highest FROM guard_schema.fencing_guard AS fence;
    IF v_highest > p_token THEN
        RAISE WARNING 'the raise is below the highest fence, %, so it may leave stale tokens valid', v_highest;
    END IF;
END
$guard$;

-- Takes the raise lock, which waits for the transactions that have created a fence without locking the floor. Other new
-- fences are not blocked meanwhile: their transactions lock the floor instead.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_await_new_fences() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM pg_advisory_xact_lock(guard_schema.fencing_guard_raise_key());
EXCEPTION WHEN lock_not_available THEN
    RAISE lock_not_available USING MESSAGE = format(
        'the raise is incomplete, because a new fence stays in use; terminate its session%s, and call again: %s',
        ' (' || array_to_string(guard_schema.fencing_guard_entered_sessions(guard_schema.fencing_guard_raise_key()), ', ')
            || ')', SQLERRM);
END
$guard$;

-- Raises the floor. It waits for the first advances that have locked the floor, so the next statement sees their rows.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lift_floor(p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_lay_floor();
    UPDATE guard_schema.fencing_guard AS fence SET token = greatest(fence.token, p_token), advanced_at = now()
    WHERE fence.resource = '' AND p_token IS NOT NULL;
END
$guard$;

-- Raises the next fences after a name, and returns the last name, or null at the end. It either takes 100 fences and
-- skips those in use, or waits for a single one. A batch therefore never waits while it holds another fence, and needs
-- few slots in the lock table. The planner settings keep each batch on the index, whatever the statistics say.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_raise_batch(p_token bigint, p_after text, p_waits boolean)
RETURNS text LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off
AS $guard$
DECLARE
    v_names text[] := ARRAY(
        SELECT fence.resource FROM guard_schema.fencing_guard AS fence
        WHERE fence.resource > p_after AND fence.token < p_token
        ORDER BY fence.resource LIMIT CASE WHEN p_waits THEN 1 ELSE 100 END);
    v_free  text[] := v_names;
BEGIN
    PERFORM set_config('synchronous_commit', 'off', true), guard_schema.fencing_guard_limit_lock_waits(60000);
    IF NOT p_waits THEN
        -- like every advance, it takes the row lock before the advisory lock
        v_free := ARRAY(SELECT fence.resource FROM guard_schema.fencing_guard AS fence
            WHERE fence.resource = ANY (v_names) FOR UPDATE SKIP LOCKED);
        v_free := ARRAY(SELECT name FROM unnest(v_free) AS name
            WHERE pg_try_advisory_xact_lock(guard_schema.fencing_guard_key(name)));
        PERFORM set_config('fencing_guard.raising', pg_current_xact_id()::text, true);
    END IF;
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = repeat('0', 32), advanced_at = now()
    WHERE fence.resource = ANY (v_free) AND fence.token < p_token;
    RETURN v_names[cardinality(v_names)];
EXCEPTION WHEN lock_not_available THEN
    RAISE lock_not_available USING MESSAGE = format(
        'the raise is incomplete, because the fence of "%s" stays in use; end its session, and call again: %s',
        v_names[1], SQLERRM);
END
$guard$;

-- Raises all fences and the floor to a token that was never granted. The owner calls it after restoring a backup. The
-- floor comes first, so that no lower fence is created behind the batches. Uncommitted fences are raised in the second
-- round, like all that are in use. A call that was stopped can be repeated.
CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard3_raise(p_token bigint) LANGUAGE plpgsql AS $guard$
DECLARE
    v_waits pg_catalog.bool;
    v_after pg_catalog.text;
BEGIN
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    PERFORM guard_schema.fencing_guard_vet_raise(p_token);
    PERFORM guard_schema.fencing_guard_limit_lock_waits(60000), guard_schema.fencing_guard_lift_floor(p_token);
    COMMIT AND CHAIN;
    FOREACH v_waits IN ARRAY ARRAY[false, true] LOOP
        v_after := '';
        IF v_waits THEN
            PERFORM guard_schema.fencing_guard_limit_lock_waits(60000), guard_schema.fencing_guard_await_new_fences();
            COMMIT AND CHAIN;
        END IF;
        WHILE v_after IS NOT NULL LOOP
            v_after := guard_schema.fencing_guard_raise_batch(p_token, v_after, v_waits);
            COMMIT AND CHAIN;
        END LOOP;
    END LOOP;
    -- the batches have not waited for the disk or a standby; the commit of this write waits for all of them
    PERFORM guard_schema.fencing_guard_limit_lock_waits(60000), guard_schema.fencing_guard_lift_floor(p_token);
END
$guard$;

-- Takes the global lock, and excludes the entries of the fences that this transaction has raised.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_raise_entered(p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_keys bigint[];
BEGIN
    PERFORM pg_advisory_xact_lock(guard_schema.fencing_guard_key(''));
    BEGIN
        v_keys := ARRAY(SELECT classid::bigint << 32 | objid::bigint FROM pg_locks
            WHERE locktype = 'advisory' AND objsubid = 1 AND mode = 'ShareLock' AND granted);
    EXCEPTION WHEN insufficient_privilege THEN
        NULL; -- each key is then tried, which takes longer
    END;
    IF v_keys IS NULL OR v_keys <> '{}' THEN
        PERFORM guard_schema.fencing_guard_exclude_2(fence.resource) FROM guard_schema.fencing_guard AS fence
        WHERE CASE WHEN fence.resource = '' OR fence.token <> p_token OR fence.holder <> repeat('0', 32) THEN false
            WHEN v_keys IS NULL THEN NOT guard_schema.fencing_guard_is_vacant(fence.resource)
            ELSE guard_schema.fencing_guard_key(fence.resource) = ANY (v_keys) END;
    END IF;
END
$guard$;

-- Has the effect of fencing_guard3_raise in one transaction, so each fence stays locked until the commit. New resources
-- and entries wait only at the end: the floor comes after the fences, and a second round takes those that were created
-- meanwhile. They are out of order, so a deadlock starts the raise again. A released script restores its own version.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_raise(p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off AS $guard$
BEGIN
    IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
        RAISE EXCEPTION 'fencing_guard_raise must run at READ COMMITTED, so that it sees concurrent commits'
            USING ERRCODE = 'FG006';
    END IF;
    PERFORM guard_schema.fencing_guard_vet_raise(p_token);
    FOR v_attempt IN 1..5 LOOP
        BEGIN
            PERFORM guard_schema.fencing_guard_await_new_fences();
            PERFORM set_config('fencing_guard.raising', pg_current_xact_id()::text, true);
            UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = repeat('0', 32), advanced_at = now()
            FROM (SELECT low.resource FROM guard_schema.fencing_guard AS low
                WHERE low.resource <> '' AND low.token < p_token ORDER BY low.resource FOR UPDATE) AS ordered
            WHERE fence.resource = ordered.resource;
            PERFORM guard_schema.fencing_guard_lift_floor(p_token);
            -- has no order, because a walk along the index would keep the floor locked for longer
            UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = repeat('0', 32), advanced_at = now()
            WHERE fence.token < p_token;
            PERFORM set_config('fencing_guard.raising', '', true), guard_schema.fencing_guard_raise_entered(p_token);
            RETURN;
        EXCEPTION WHEN deadlock_detected THEN
            IF v_attempt = 5 THEN
                RAISE;
            END IF;
        END;
    END LOOP;
END
$guard$;

-- Waits for the first use of a resource, if one is running. fenceOff calls this when it finds no fence, and then repeats
-- its UPDATE. If the first use rolls back, a fence without a holder takes its place, provided that the role may insert.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_await_first_use(
    p_resource text, p_token bigint, p_lock_timeout integer
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_key bigint := guard_schema.fencing_guard_key(p_resource);
BEGIN
    IF pg_try_advisory_xact_lock_shared(v_key) THEN
        RETURN;
    END IF;
    PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
    IF NOT has_table_privilege('guard_schema.fencing_guard', 'INSERT') THEN
        PERFORM pg_advisory_xact_lock_shared(v_key);
        RETURN;
    END IF;
    INSERT INTO guard_schema.fencing_guard (resource, token, holder) VALUES (p_resource, p_token, repeat('0', 32))
    ON CONFLICT DO NOTHING;
    IF FOUND THEN
        -- for a row without a holder, no trigger excludes the entries of a deleted fence of the same name
        PERFORM guard_schema.fencing_guard_exclude_2(p_resource);
    END IF;
END
$guard$;

-- Lowers a fence that was raised by mistake. The new token must be above all tokens granted for the resource. The empty
-- name is the floor. Only the owner may call it, and nothing else lowers a fence.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lower(p_resource text, p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_require_token(p_token);
    ALTER TABLE guard_schema.fencing_guard DISABLE TRIGGER fencing_guard_rise;
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = repeat('0', 32), advanced_at = now()
    WHERE fence.resource = p_resource AND fence.token > p_token;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'resource "%" has no fence above %', p_resource, p_token USING ERRCODE = 'FG002';
    END IF;
    ALTER TABLE guard_schema.fencing_guard ENABLE TRIGGER fencing_guard_rise;
END
$guard$;

-- Raises the floor to the highest token that a cleanup will delete, and returns it. The batches then need not lock the
-- floor, which would block the creation of fences. An old row stays unless a younger row has a higher token: otherwise
-- its token cannot come from the same rising source, and as the floor it would reject all new resources.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_begin_cleaning(p_before timestamptz) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_highest bigint;
BEGIN
    PERFORM guard_schema.fencing_guard_require_right('guard_schema.fencing_guard_clean(interval)');
    IF (p_before <= now()) IS NOT TRUE THEN
        RAISE EXCEPTION 'the age of a cleaning must be 0 or more' USING ERRCODE = 'invalid_parameter_value';
    END IF;
    SELECT max(fence.token) INTO v_highest FROM guard_schema.fencing_guard AS fence
    WHERE fence.resource <> '' AND fence.advanced_at < p_before AND fence.token < (
        SELECT max(young.token) FROM guard_schema.fencing_guard AS young
        WHERE young.resource <> '' AND young.advanced_at >= p_before);
    PERFORM guard_schema.fencing_guard_limit_lock_waits(60000), guard_schema.fencing_guard_lift_floor(v_highest);
    RETURN v_highest;
END
$guard$;

-- Deletes the next old fences after a name, except those that are locked. Returns the last name, or null at the end.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_clean_batch(
    p_before timestamptz, p_up_to bigint, INOUT p_after text, INOUT p_deleted bigint
) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off AS $guard$
DECLARE
    v_names   text[] := ARRAY(
        SELECT fence.resource FROM guard_schema.fencing_guard AS fence
        WHERE fence.resource > p_after AND fence.advanced_at < p_before AND fence.token <= p_up_to
        ORDER BY fence.resource LIMIT 1000);
    v_deleted bigint;
BEGIN
    DELETE FROM guard_schema.fencing_guard AS fence WHERE fence.resource = ANY (ARRAY(
        SELECT free.resource FROM guard_schema.fencing_guard AS free
        WHERE free.resource = ANY (v_names) AND free.advanced_at < p_before AND free.token <= p_up_to
        FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS v_deleted = ROW_COUNT;
    p_deleted := p_deleted + v_deleted;
    p_after := v_names[cardinality(v_names)];
END
$guard$;

-- Deletes the fences that were not advanced within the age, and returns their number. It commits after each batch, so a
-- call that was stopped can be repeated. A procedure that commits can have no SET search_path. Locked fences stay, and
-- so do those that fencing_guard_begin_cleaning keeps.
CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard3_clean(p_age interval, INOUT deleted bigint DEFAULT NULL)
LANGUAGE plpgsql AS $guard$
DECLARE
    v_before pg_catalog.timestamptz := pg_catalog.now() OPERATOR(pg_catalog.-) p_age;
    v_after  pg_catalog.text := '';
    v_up_to  pg_catalog.int8;
BEGIN
    COMMIT;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    deleted := 0;
    v_up_to := guard_schema.fencing_guard_begin_cleaning(v_before);
    WHILE v_up_to IS NOT NULL AND v_after IS NOT NULL LOOP
        COMMIT AND CHAIN;
        SELECT * INTO v_after, deleted FROM guard_schema.fencing_guard_clean_batch(v_before, v_up_to, v_after, deleted);
    END LOOP;
END
$guard$;

-- Has the effect of fencing_guard3_clean in one transaction, but waits for locked fences. Only the owner may call it.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_clean(p_age interval) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_deleted bigint;
BEGIN
    DELETE FROM guard_schema.fencing_guard AS fence
    WHERE fence.resource <> '' AND fence.advanced_at < now() - p_age AND fence.token < (
        SELECT max(young.token) FROM guard_schema.fencing_guard AS young
        WHERE young.resource <> '' AND young.advanced_at >= now() - p_age);
    GET DIAGNOSTICS v_deleted = ROW_COUNT;
    RETURN v_deleted;
END
$guard$;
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
-- ==== Advance and check ==============================================================================================
-- A new holder advances the fence to its token. The guard's own transactions (write, check and lockAndWrite) then lock
-- the fence row, so that the next advance waits until they end.

-- Returns whether this transaction has passed the guard for a resource: it holds the lock of the fence row, taken outside
-- any savepoint. Volatile, because the row can be newer than the snapshot of the calling statement.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_holds(p_resource text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RETURN EXISTS (SELECT FROM guard_schema.fencing_guard AS fence
        WHERE fence.resource = p_resource AND fence.xmax = pg_current_xact_id_if_assigned()::xid);
END
$guard$;

-- Returns whether an enforced table accepts a row of a resource: this transaction holds the fence, or it or its session
-- has entered with the highest token.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_admits(p_resource text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF current_user <> session_user AND guard_schema.fencing_guard_needs_login('{SELECT}') THEN
        RETURN guard_schema.fencing_guard_admits_as_login(p_resource);
    END IF;
    RETURN EXISTS (SELECT FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource
        AND (fence.xmax = pg_current_xact_id_if_assigned()::xid OR strpos(
            concat(current_setting('fencing_guard.entered', true), current_setting('fencing_guard.entered_session', true)),
            guard_schema.fencing_guard_entry(fence.resource, fence.token, fence.holder)) > 0));
END
$guard$;

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_admits_as_login(p_resource text) RETURNS boolean
LANGUAGE sql SET search_path = pg_catalog, pg_temp SET role = 'none' AS $guard$
    SELECT guard_schema.fencing_guard_admits(p_resource);
$guard$;

-- Advances the fence. Accepts a higher token, or the same token of the same holder.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_advance_2(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_token  bigint;
    v_holder text;
BEGIN
    PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
    -- the usual case takes one statement
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = now()
        WHERE fence.resource = p_resource AND fence.token < p_token AND p_token <= 4611686018427387904;
    IF FOUND THEN
        RETURN;
    END IF;
    PERFORM guard_schema.fencing_guard_require_token(p_token);
    INSERT INTO guard_schema.fencing_guard AS fence (resource, token, holder)
    VALUES (p_resource, p_token, p_holder)
    ON CONFLICT (resource) DO UPDATE
        SET token = excluded.token, holder = excluded.holder, advanced_at = excluded.advanced_at
        WHERE fence.token < excluded.token OR (fence.token = excluded.token AND fence.holder = excluded.holder);
    -- the row is locked even if it was not updated; a new row may have been raised to the floor
    SELECT fence.token, fence.holder INTO STRICT v_token, v_holder
    FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource;
    IF v_token <> p_token OR v_holder <> p_holder THEN
        PERFORM guard_schema.fencing_guard_stale(p_resource, p_token, v_token);
    END IF;
END
$guard$;

-- Advances the fence like fencing_guard_advance_2, with a fast path for a higher token and for a new resource.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_advance_3(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer
) RETURNS void LANGUAGE plpgsql AS $guard$
DECLARE
    v_unused pg_catalog.text;
BEGIN
    IF current_user OPERATOR(pg_catalog.<>) session_user
        AND guard_schema.fencing_guard_needs_login('{SELECT,INSERT,UPDATE}'::pg_catalog.text[])
    THEN
        PERFORM guard_schema.fencing_guard_advance_as_login(p_resource, p_token, p_holder, p_lock_timeout);
        RETURN;
    END IF;
    IF pg_catalog.current_setting('lock_timeout') OPERATOR(pg_catalog.=) '0' THEN
        v_unused := pg_catalog.set_config('lock_timeout', p_lock_timeout::pg_catalog.text, true);
    END IF;
    -- inside the UPDATE, this condition would need a node of its own in the plan
    IF p_token OPERATOR(pg_catalog.<=) 4611686018427387904 THEN
        UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = pg_catalog.now()
        WHERE fence.resource OPERATOR(pg_catalog.=) p_resource AND fence.token OPERATOR(pg_catalog.<) p_token;
        IF FOUND THEN
            RETURN;
        END IF;
        INSERT INTO guard_schema.fencing_guard (resource, token, holder) VALUES (p_resource, p_token, p_holder)
        ON CONFLICT DO NOTHING;
        IF FOUND THEN
            -- a new row may have been raised to the floor
            PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
                AND fence.token OPERATOR(pg_catalog.=) p_token AND fence.holder OPERATOR(pg_catalog.=) p_holder;
        END IF;
    END IF;
    IF NOT FOUND THEN
        PERFORM guard_schema.fencing_guard_advance_2(p_resource, p_token, p_holder, p_lock_timeout);
    END IF;
END
$guard$;

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_advance_as_login(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer
) RETURNS void LANGUAGE sql SET search_path = pg_catalog, pg_temp SET role = 'none' AS $guard$
    SELECT guard_schema.fencing_guard_advance_2(p_resource, p_token, p_holder, p_lock_timeout);
$guard$;

-- Advances the fence in the transaction that grants a lock in the same database. It skips a locked fence and raises no
-- stale-token error. Returns whether the token is the highest. If not, as during an earlier holder's write, the holder
-- advances by itself.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_try_advance(p_resource text, p_token bigint, p_holder text)
RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_token  bigint;
    v_holder text;
BEGIN
    SELECT fence.token, fence.holder INTO v_token, v_holder
    FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource FOR UPDATE SKIP LOCKED;
    IF v_token >= p_token THEN
        RETURN v_token = p_token AND v_holder = p_holder;
    ELSIF p_token > 4611686018427387904 THEN
        RETURN false;
    ELSIF v_token < p_token THEN
        UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = now()
        WHERE fence.resource = p_resource;
        RETURN true;
    END IF;
    -- the row is missing or locked; a new row may be raised to the floor
    IF NOT EXISTS (SELECT FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource) THEN
        INSERT INTO guard_schema.fencing_guard (resource, token, holder) VALUES (p_resource, p_token, p_holder)
        ON CONFLICT (resource) DO NOTHING;
    END IF;
    RETURN EXISTS (SELECT FROM guard_schema.fencing_guard AS fence
        WHERE (fence.resource, fence.token, fence.holder) = (p_resource, p_token, p_holder));
END
$guard$;

-- Advances the fence like fencing_guard_try_advance, but also returns false if a transaction has entered it, so that a
-- grant or an advance of several resources does not wait. Like every advance, it locks the row before it keeps the
-- advisory lock. Otherwise it would deadlock with a first advance, which inserts the row and then waits for the
-- advisory lock.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_try_advance_2(p_resource text, p_token bigint, p_holder text)
RETURNS boolean LANGUAGE plpgsql AS $guard$
BEGIN
    PERFORM FROM guard_schema.fencing_guard AS fence
    WHERE fence.resource OPERATOR(pg_catalog.=) p_resource AND fence.token OPERATOR(pg_catalog.<) p_token
        AND p_token OPERATOR(pg_catalog.<=) 4611686018427387904 FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        IF NOT (pg_catalog.pg_try_advisory_lock(guard_schema.fencing_guard_key(p_resource))
            AND pg_catalog.pg_advisory_unlock(guard_schema.fencing_guard_key(p_resource)))
        THEN
            RETURN false;
        END IF;
        -- the row may exist and be locked, in which case the INSERT could wait for it
        PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource;
        IF FOUND OR p_token OPERATOR(pg_catalog.>) 4611686018427387904 THEN
            RETURN guard_schema.fencing_guard_try_advance(p_resource, p_token, p_holder);
        END IF;
        INSERT INTO guard_schema.fencing_guard (resource, token, holder) VALUES (p_resource, p_token, p_holder)
        ON CONFLICT DO NOTHING;
        -- another session may have inserted the row, or fencing_guard_after_insert may have raised it to the floor
        PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
            AND fence.token OPERATOR(pg_catalog.=) p_token AND fence.holder OPERATOR(pg_catalog.=) p_holder;
        RETURN FOUND;
    ELSIF pg_catalog.pg_try_advisory_xact_lock(guard_schema.fencing_guard_key(p_resource)) THEN
        UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = pg_catalog.now()
        WHERE fence.resource OPERATOR(pg_catalog.=) p_resource;
        RETURN true;
    END IF;
    RETURN false;
END
$guard$;

-- Accepts the holder of the highest token, or a higher token. The row lock lasts until the end of the transaction.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check_2(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_token  bigint;
    v_holder text;
    v_unused text; -- an assignment is cheaper than PERFORM, which starts an executor
BEGIN
    v_unused := guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
    v_unused := guard_schema.fencing_guard_limit_silence(p_idle_timeout);
    v_unused := guard_schema.fencing_guard_require_token(p_token);
    SELECT fence.token, fence.holder INTO v_token, v_holder
    FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource FOR UPDATE;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'resource "%" has no fence row: advance before the first check', p_resource
            USING ERRCODE = 'FG002';
    END IF;
    IF p_token < v_token OR (p_token = v_token AND p_holder <> v_holder) THEN
        PERFORM guard_schema.fencing_guard_stale(p_resource, p_token, v_token);
    END IF;
    -- a rollback to the savepoint would drop the lock, and later writes would commit without it
    IF NOT guard_schema.fencing_guard_holds(p_resource) THEN
        RAISE EXCEPTION 'the check of resource "%" is inside a savepoint: check first, then set savepoints', p_resource
            USING ERRCODE = 'FG003';
    END IF;
    IF p_token > v_token THEN
        -- the check may have waited for an earlier holder's commit, which the transaction's snapshot does not show
        IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
            RAISE EXCEPTION 'token % of resource "%" is above the fence (%): advance first, or use READ COMMITTED',
                p_token, p_resource, v_token USING ERRCODE = 'FG004';
        END IF;
        UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = now()
        WHERE fence.resource = p_resource;
        -- locks the new row version too
        PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource FOR UPDATE;
    END IF;
    -- fencing_guard_still_passed_2 reads this before the commit
    v_unused := set_config('fencing_guard.passed', pg_current_xact_id()::text, true);
END
$guard$;

-- Checks the token like fencing_guard_check_2, with a fast path for a token that equals the fence.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check_3(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS void LANGUAGE plpgsql AS $guard$
DECLARE
    v_unused pg_catalog.text;
BEGIN
    IF pg_catalog.current_setting('lock_timeout') OPERATOR(pg_catalog.=) '0' THEN
        v_unused := pg_catalog.set_config('lock_timeout', p_lock_timeout::pg_catalog.text, true);
    END IF;
    IF pg_catalog.current_setting('tcp_keepalives_idle') OPERATOR(pg_catalog.<>) '30' THEN
        v_unused := guard_schema.fencing_guard_probe_client();
    END IF;
    IF pg_catalog.current_setting('idle_in_transaction_session_timeout') OPERATOR(pg_catalog.=) '0' THEN
        v_unused := pg_catalog.set_config('idle_in_transaction_session_timeout', p_idle_timeout::pg_catalog.text, true);
    ELSE
        v_unused := guard_schema.fencing_guard_limit_silence(p_idle_timeout);
    END IF;
    PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
        AND fence.token OPERATOR(pg_catalog.=) p_token AND fence.holder OPERATOR(pg_catalog.=) p_holder FOR UPDATE;
    IF FOUND THEN
        -- a lock inside a savepoint has another id, and fencing_guard_check_2 rejects it
        PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
            AND fence.xmax OPERATOR(pg_catalog.=) pg_catalog.pg_current_xact_id()::pg_catalog.xid;
    END IF;
    IF FOUND THEN
        v_unused := pg_catalog.set_config('fencing_guard.passed', pg_catalog.pg_current_xact_id()::pg_catalog.text, true);
    ELSE
        PERFORM guard_schema.fencing_guard_check_2(p_resource, p_token, p_holder, p_lock_timeout, p_idle_timeout);
    END IF;
END
$guard$;

-- Advances and checks a fence as the first statement of lockAndWrite, so that one commit serves both. Despite its name,
-- it locks the row and makes no entry. Returns false unless the token is above the fence, or above the floor for a new
-- fence, and the transaction is READ COMMITTED. The client then rolls back, and commits the advance separately. That
-- also happens during a raise and before the floor exists, when the floor would stay locked during the work.
--
-- The BEFORE trigger locks the row, and the UPDATE passes that lock on to the new row version, where an enforced table
-- looks for it.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_try_enter_2(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS boolean LANGUAGE plpgsql AS $guard$
DECLARE
    v_unused pg_catalog.text;
BEGIN
    IF pg_catalog.current_setting('transaction_isolation') OPERATOR(pg_catalog.<>) 'read committed'
        OR p_token OPERATOR(pg_catalog.>) 4611686018427387904
    THEN
        RETURN false;
    END IF;
    IF pg_catalog.current_setting('lock_timeout') OPERATOR(pg_catalog.=) '0' THEN
        v_unused := pg_catalog.set_config('lock_timeout', p_lock_timeout::pg_catalog.text, true);
    END IF;
    IF pg_catalog.current_setting('tcp_keepalives_idle') OPERATOR(pg_catalog.<>) '30' THEN
        v_unused := guard_schema.fencing_guard_probe_client();
    END IF;
    IF pg_catalog.current_setting('idle_in_transaction_session_timeout') OPERATOR(pg_catalog.=) '0' THEN
        v_unused := pg_catalog.set_config('idle_in_transaction_session_timeout', p_idle_timeout::pg_catalog.text, true);
    ELSE
        v_unused := guard_schema.fencing_guard_limit_silence(p_idle_timeout);
    END IF;
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = p_holder, advanced_at = pg_catalog.now()
    WHERE fence.resource OPERATOR(pg_catalog.=) p_resource AND fence.token OPERATOR(pg_catalog.<) p_token;
    IF NOT FOUND THEN
        IF (current_user OPERATOR(pg_catalog.=) session_user
                OR NOT guard_schema.fencing_guard_needs_login('{INSERT}'::pg_catalog.text[]))
            AND pg_catalog.pg_try_advisory_xact_lock_shared(guard_schema.fencing_guard_raise_key())
        THEN
            INSERT INTO guard_schema.fencing_guard (resource, token, holder)
            SELECT p_resource, p_token, p_holder FROM guard_schema.fencing_guard WHERE resource OPERATOR(pg_catalog.=) ''
            ON CONFLICT DO NOTHING;
        END IF;
        -- others cannot see the new row, so grants, fenceOff and fencing_guard_end_stuck look for the advisory lock
        IF NOT (FOUND AND pg_catalog.pg_try_advisory_xact_lock(guard_schema.fencing_guard_key(p_resource))) THEN
            RETURN false;
        END IF;
        -- the row may have been raised to the floor, and an enforced table looks for its lock
        PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
            AND fence.token OPERATOR(pg_catalog.=) p_token AND fence.holder OPERATOR(pg_catalog.=) p_holder FOR UPDATE;
    END IF;
    RETURN FOUND
        AND pg_catalog.set_config('fencing_guard.passed', pg_catalog.pg_current_xact_id()::pg_catalog.text, true) IS NOT NULL;
END
$guard$;

-- Calls fencing_guard_try_enter_2 with keepalive settings that end with the transaction. A prepared call makes these
-- settings in its own SQL, which an unprepared one would have to parse each time. They cannot move into
-- fencing_guard_try_enter_2, because a released script restores a version that makes them for the session.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_try_enter_3(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS boolean LANGUAGE plpgsql AS $guard$
DECLARE
    v_unused pg_catalog.text;
BEGIN
    IF pg_catalog.current_setting('tcp_keepalives_idle')::pg_catalog.int4 OPERATOR(pg_catalog.>) 30 THEN
        v_unused := pg_catalog.set_config('tcp_keepalives_idle', '30', true);
        v_unused := pg_catalog.set_config('tcp_keepalives_interval', '10', true);
    END IF;
    RETURN guard_schema.fencing_guard_try_enter_2(p_resource, p_token, p_holder, p_lock_timeout, p_idle_timeout);
END
$guard$;

-- Rejects the commit of a transaction that passed no check, which happens if the work ended the checked transaction.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_still_passed_2() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    -- the check of format 1 stores an array that starts with the transaction id
    IF split_part(ltrim(coalesce(current_setting('fencing_guard.passed', true), ''), '{'), ',', 1)
        <> coalesce(pg_current_xact_id_if_assigned()::text, 'none')
    THEN
        RAISE EXCEPTION 'this transaction did not pass the guard' USING ERRCODE = 'FG007';
    END IF;
END
$guard$;

-- Has the effect of fencing_guard_still_passed_2, but is cheaper: a CALL needs no plan, executor or result row.
CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard3_still_passed() LANGUAGE plpgsql AS $guard$
BEGIN
    IF pg_catalog.current_setting('fencing_guard.passed', true)
        OPERATOR(pg_catalog.=) pg_catalog.pg_current_xact_id_if_assigned()::pg_catalog.text
    THEN
        RETURN;
    END IF;
    PERFORM guard_schema.fencing_guard_still_passed_2();
END
$guard$;
-- ==== Operation ids ==================================================================================================
-- writeOnce and Once store an id in the transaction of the work, so that a retry can tell that it is done.

-- Returns the stored name of an operation. Long names are hashed, because an index entry holds at most 2,704 bytes.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_operation_name(p_operation text) RETURNS text
LANGUAGE sql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT CASE WHEN octet_length(p_operation) <= 1000 THEN p_operation
        ELSE left(p_operation, 100) || '#' || encode(sha256(convert_to(p_operation, 'UTF8')), 'hex') END;
$guard$;

-- The check_once of format 1 inserts the full name. Shortening it here makes it conflict with the same operation of any
-- version.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_shorten() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    NEW.operation := guard_schema.fencing_guard_operation_name(NEW.operation);
    RETURN NEW;
END
$guard$;

-- Records an operation in this transaction, or returns its stored result if it is already done. The wait for a running
-- first attempt ends after p_lock_timeout or, if that is null, after the transaction's lock timeout.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_once(
    p_resource text, p_operation text, p_token bigint, p_lock_timeout integer, OUT v_begun boolean, OUT v_result text
) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_before text := current_setting('lock_timeout');
BEGIN
    PERFORM set_config('lock_timeout', coalesce(p_lock_timeout::text, v_before), true);
    INSERT INTO guard_schema.fencing_guard_operation (resource, operation, token)
    VALUES (p_resource, guard_schema.fencing_guard_operation_name(p_operation), p_token)
    ON CONFLICT (resource, operation) DO NOTHING;
    v_begun := FOUND;
    PERFORM set_config('lock_timeout', v_before, true);
    IF NOT v_begun THEN
        SELECT done.result INTO v_result FROM guard_schema.fencing_guard_operation AS done
        WHERE done.resource = p_resource AND done.operation = guard_schema.fencing_guard_operation_name(p_operation);
    END IF;
END
$guard$;

-- Stores the result of the operation that this transaction has recorded, for its retries.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_remember(p_resource text, p_operation text, p_result text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    UPDATE guard_schema.fencing_guard_operation AS done SET result = p_result
    WHERE done.resource = p_resource AND done.operation = guard_schema.fencing_guard_operation_name(p_operation);
END
$guard$;

-- Deletes up to p_most old operations of all resources, oldest first, and returns their number.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_forget(p_age interval, p_most integer) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_deleted bigint;
BEGIN
    DELETE FROM guard_schema.fencing_guard_operation AS done WHERE done.ctid = ANY (ARRAY(
        SELECT old.ctid FROM guard_schema.fencing_guard_operation AS old WHERE old.done_at < now() - p_age
        ORDER BY old.done_at LIMIT p_most FOR UPDATE SKIP LOCKED));
    GET DIAGNOSTICS v_deleted = ROW_COUNT;
    RETURN v_deleted;
END
$guard$;

-- Checks the token and records the operation. Returns false if the operation is already done.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check_once_2(
    p_resource text, p_token bigint, p_holder text, p_operation text, p_lock_timeout integer, p_idle_timeout integer
) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_check_2(p_resource, p_token, p_holder, p_lock_timeout, p_idle_timeout);
    RETURN (SELECT v_begun FROM guard_schema.fencing_guard_once(p_resource, p_operation, p_token, NULL));
END
$guard$;
-- ==== Other checks ===================================================================================================
-- Checks of several resources, and of a transaction at its commit. A single guarded statement (update) locks the fence
-- with SQL that FenceSql adds to it, and needs the functions here only if it is rejected or writes nothing.

-- Checks several resources in a fixed order, so that two calls cannot deadlock.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check_all_2(
    p_resources text[], p_tokens bigint[], p_holders text[], p_lock_timeout integer, p_idle_timeout integer
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_fence record;
BEGIN
    FOR v_fence IN
        SELECT * FROM unnest(p_resources, p_tokens, p_holders) AS presented (resource, token, holder)
        ORDER BY resource COLLATE "C"
    LOOP
        PERFORM guard_schema.fencing_guard_check_2(
            v_fence.resource, v_fence.token, v_fence.holder, p_lock_timeout, p_idle_timeout);
    END LOOP;
END
$guard$;

-- Raises the error that explains why a statement found no fence row with its token and holder.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_explain_refusal(p_resource text, p_token bigint, p_holder text)
RETURNS bigint LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_token  bigint;
    v_holder text;
BEGIN
    PERFORM guard_schema.fencing_guard_require_token(p_token);
    SELECT fence.token, fence.holder INTO v_token, v_holder
    FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'resource "%" has no fence row: advance before the first update', p_resource
            USING ERRCODE = 'FG002';
    END IF;
    IF p_token < v_token OR (p_token = v_token AND p_holder <> v_holder) THEN
        PERFORM guard_schema.fencing_guard_stale(p_resource, p_token, v_token);
    END IF;
    RAISE EXCEPTION 'token % of resource "%" was not advanced before the statement began: advance first',
        p_token, p_resource USING ERRCODE = 'FG004';
END
$guard$;

-- Raises the same error from a WHERE clause. Declared STABLE, so that the condition is evaluated once, before any row.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_refused_2(p_resource text, p_token bigint, p_holder text)
RETURNS boolean LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_explain_refusal(p_resource, p_token, p_holder);
    RETURN NULL;
END
$guard$;

-- Verifies the token after a statement wrote nothing. The planner omits the fence if it knows in advance that no row
-- matches.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_confirm_2(p_resource text, p_token bigint, p_holder text)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF NOT EXISTS (SELECT FROM guard_schema.fencing_guard AS fence
        WHERE (fence.resource, fence.token, fence.holder) = (p_resource, p_token, p_holder))
    THEN
        PERFORM guard_schema.fencing_guard_explain_refusal(p_resource, p_token, p_holder);
    END IF;
END
$guard$;

-- Checks an advanced token before the commit of an application's own transaction, unless that has written nothing. The
-- shared lock lets the transactions of one holder commit side by side. The caller sets p_is_held if another transaction
-- of the holder keeps the fence locked. PostgresFence.checkCommit offers this check; the fenced pools do not use it.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check_commit(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_is_held boolean
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF pg_current_xact_id_if_assigned() IS NULL THEN
        RETURN;
    END IF;
    -- finds no row for a stale holder, which therefore never waits for a successor that may wait for its rows
    PERFORM FROM guard_schema.fencing_guard AS fence
        WHERE (fence.resource, fence.token, fence.holder) = (p_resource, p_token, p_holder) FOR SHARE SKIP LOCKED;
    IF FOUND THEN
        RETURN;
    END IF;
    PERFORM guard_schema.fencing_guard_confirm_2(p_resource, p_token, p_holder);
    IF NOT p_is_held THEN
        PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
        PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource FOR SHARE;
        PERFORM guard_schema.fencing_guard_confirm_2(p_resource, p_token, p_holder);
    END IF;
END
$guard$;
-- ==== Application transactions =======================================================================================
-- A fenced connection pool calls these routines at the start of a transaction (the entry check) and with its COMMIT
-- (the commit check). The transaction holds a shared advisory lock instead of the fence row, so one holder can run
-- several at once. The pool calls the routines whose names end in _2, and their namesakes only on an older schema.

-- Waits for the resource's advisory lock in shared mode, and then until the global lock is free. An entry calls this
-- when a fence is being changed. Each wait is limited by lock_timeout, or five seconds without one.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_await_entry(p_resource text, p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_timeout text := current_setting('lock_timeout');
BEGIN
    -- a holder that is already stale never waits for a successor, which may wait for its rows
    PERFORM guard_schema.fencing_guard_stale(p_resource, p_token, fence.token)
    FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource AND fence.token > p_token;
    PERFORM guard_schema.fencing_guard_limit_lock_waits(5000);
    PERFORM pg_advisory_xact_lock_shared(guard_schema.fencing_guard_key(p_resource));
    BEGIN
        PERFORM pg_advisory_xact_lock_shared(guard_schema.fencing_guard_key(''));
        RAISE SQLSTATE 'FG099';
    EXCEPTION WHEN SQLSTATE 'FG099' THEN
        NULL; -- rolling back the subtransaction has released the global lock
    END;
    PERFORM set_config('lock_timeout', v_timeout, true);
END
$guard$;

-- Fails as a serialisation failure if a fence has changed since the snapshot of the transaction. Only a row lock can
-- tell that. It skips a fence that another transaction has locked.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_require_fresh(p_resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource = p_resource FOR SHARE SKIP LOCKED;
    RAISE SQLSTATE 'FG099';
EXCEPTION WHEN SQLSTATE 'FG099' THEN
    NULL; -- rolling back the subtransaction has released the row lock
END
$guard$;

-- Enters a resource for the rest of an application's transaction: takes its advisory lock in shared mode, verifies that
-- the global lock is free, and then requires the exact token. It keeps no row lock, so it never waits for the holder's
-- other transactions. A second call returns at once, as does a call in a transaction that cannot write.
CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard3_enter(p_resource text, p_token bigint, p_holder text)
LANGUAGE plpgsql AS $guard$
DECLARE
    v_entry   pg_catalog.text := guard_schema.fencing_guard_entry(p_resource, p_token, p_holder);
    v_entered pg_catalog.text := coalesce(pg_catalog.current_setting('fencing_guard.entered', true), '');
    v_unused  pg_catalog.text;
BEGIN
    IF pg_catalog.strpos(v_entered, v_entry) OPERATOR(pg_catalog.>) 0
        OR (pg_catalog.current_setting('transaction_read_only') OPERATOR(pg_catalog.=) 'on'
            AND pg_catalog.pg_current_xact_id_if_assigned() IS NULL)
    THEN
        RETURN;
    END IF;
    IF current_user OPERATOR(pg_catalog.<>) session_user
        AND guard_schema.fencing_guard_needs_login('{SELECT,INSERT,UPDATE}'::pg_catalog.text[])
    THEN
        PERFORM guard_schema.fencing_guard_enter_as_login(p_resource, p_token, p_holder);
        RETURN;
    END IF;
    IF pg_catalog.current_setting('tcp_keepalives_idle') OPERATOR(pg_catalog.<>) '30' THEN
        v_unused := guard_schema.fencing_guard_probe_client();
    END IF;
    -- the global lock comes second, so that whoever takes it later finds the resource's lock held
    IF NOT (pg_catalog.pg_try_advisory_xact_lock_shared(guard_schema.fencing_guard_key(p_resource))
        AND pg_catalog.pg_try_advisory_lock_shared(guard_schema.fencing_guard_key(''))
        AND pg_catalog.pg_advisory_unlock_shared(guard_schema.fencing_guard_key('')))
    THEN
        PERFORM guard_schema.fencing_guard_await_entry(p_resource, p_token);
    END IF;
    -- above READ COMMITTED, the snapshot is older than the lock
    IF pg_catalog.current_setting('transaction_isolation') OPERATOR(pg_catalog.<>) 'read committed' THEN
        PERFORM guard_schema.fencing_guard_require_fresh(p_resource);
    END IF;
    PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
        AND fence.token OPERATOR(pg_catalog.=) p_token AND fence.holder OPERATOR(pg_catalog.=) p_holder;
    IF NOT FOUND THEN
        PERFORM guard_schema.fencing_guard_explain_refusal(p_resource, p_token, p_holder);
    END IF;
    v_unused := pg_catalog.set_config('fencing_guard.entered', pg_catalog.textcat(v_entered, v_entry), true);
END
$guard$;

-- Runs fencing_guard3_enter after verifying the triggers fencing_guard_vet and fencing_guard_exclude, without which an
-- advance would not wait for the entry. It appends their row versions in pg_trigger to the entry's marker. If the
-- versions differ at the commit check, the fence may have risen unnoticed, so the token is checked again. An old
-- snapshot shows a changed trigger only by its xmax, and that version counts as null. Without enable_seqscan = off, the
-- planner would scan a small pg_trigger, including the triggers of all other tables and foreign keys.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enter_uncached(p_resource text, p_token bigint, p_holder text)
RETURNS void LANGUAGE plpgsql SET enable_seqscan = off AS $guard$
DECLARE
    v_entered  pg_catalog.text := pg_catalog.current_setting('fencing_guard.entered', true);
    v_versions pg_catalog.xid[];
    v_marker   pg_catalog.text;
    v_unused   pg_catalog.text;
BEGIN
    -- each transaction prepares the expressions that it reaches, so the rare half of a condition has its own IF
    IF pg_catalog.current_setting('transaction_read_only') OPERATOR(pg_catalog.=) 'on' THEN
        IF pg_catalog.pg_current_xact_id_if_assigned() IS NULL THEN
            RETURN;
        END IF;
    END IF;
    v_versions := ARRAY(SELECT CASE WHEN xmax OPERATOR(pg_catalog.=) 0 THEN xmin END FROM pg_catalog.pg_trigger
        WHERE tgrelid OPERATOR(pg_catalog.=) 'guard_schema.fencing_guard'::pg_catalog.regclass::pg_catalog.oid
            AND tgname OPERATOR(pg_catalog.=) ANY ('{fencing_guard_vet,fencing_guard_exclude}'::pg_catalog.name[])
            AND tgenabled OPERATOR(pg_catalog.=) ANY ('{A,O}'::pg_catalog."char"[]));
    v_marker := pg_catalog.concat(guard_schema.fencing_guard_entry(p_resource, p_token, p_holder), v_versions);
    IF pg_catalog.strpos(v_entered, v_marker) OPERATOR(pg_catalog.>) 0 THEN
        IF v_versions[1] IS NOT NULL AND v_versions[2] IS NOT NULL THEN
            RETURN;
        END IF;
    ELSIF pg_catalog.cardinality(v_versions) OPERATOR(pg_catalog.<) 2 THEN
        -- clients report this code as an incomplete schema, and tell the user to run the script
        RAISE undefined_function
            USING MESSAGE = 'the trigger fencing_guard_vet or fencing_guard_exclude is disabled or missing';
    END IF;
    IF pg_catalog.current_setting('tcp_keepalives_idle')::pg_catalog.int4 OPERATOR(pg_catalog.>) 30 THEN
        v_unused := pg_catalog.set_config('tcp_keepalives_idle', '30', true);
        v_unused := pg_catalog.set_config('tcp_keepalives_interval', '10', true);
    END IF;
    -- fencing_guard_enter_prepared would return at once if it found an earlier marker
    v_unused := pg_catalog.set_config('fencing_guard.entered', '', true);
    v_unused := guard_schema.fencing_guard_enter_prepared(p_resource, p_token, p_holder);
    v_unused := pg_catalog.set_config('fencing_guard.entered', pg_catalog.concat(v_entered, v_marker), true);
END
$guard$;

-- Returns the row versions of the same two triggers, or null unless both are enabled and no transaction has begun to
-- change them. The function is deliberately declared IMMUTABLE, so that the planner stores its result in the caller's
-- cached plan. The argument must be a regclass constant, which makes any DDL on that table invalidate the plan.
-- Without "xmax = 0", a plan made under an old snapshot would cache a disabled trigger as enabled.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_triggers(p_table regclass) RETURNS text
LANGUAGE plpgsql IMMUTABLE SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RETURN (SELECT array_agg(xmin ORDER BY tgname)::text FROM pg_trigger WHERE tgrelid = p_table AND xmax = 0
        AND tgname IN ('fencing_guard_vet', 'fencing_guard_exclude') AND tgenabled IN ('A', 'O') HAVING count(*) = 2);
END
$guard$;

-- Runs the entry check or the commit check of an application's transaction. It has the effect of
-- fencing_guard_enter_uncached, but handles the two common cases without querying pg_trigger.
--
-- During a transaction, a session learns of invalidated plans only when it takes a new table lock, so both cases compare
-- the versions after such a lock. The commit check's LOCK TABLE also keeps the triggers unchanged until the commit.
CREATE OR REPLACE PROCEDURE guard_schema.fencing_guard3_enter_2(p_resource text, p_token bigint, p_holder text)
LANGUAGE plpgsql AS $guard$
DECLARE
    v_entered  pg_catalog.text := pg_catalog.current_setting('fencing_guard.entered', true);
    v_versions pg_catalog.text := guard_schema.fencing_guard_triggers('guard_schema.fencing_guard'::pg_catalog.regclass);
    v_marker   pg_catalog.text := pg_catalog.textcat(guard_schema.fencing_guard_entry(p_resource, p_token, p_holder), v_versions);
    v_unused   pg_catalog.text;
BEGIN
    IF pg_catalog.strpos(v_entered, v_marker) OPERATOR(pg_catalog.>) 0 THEN
        -- the commit check: this transaction has already entered
        BEGIN
            LOCK TABLE ONLY guard_schema.fencing_guard IN ROW EXCLUSIVE MODE NOWAIT;
            IF v_versions OPERATOR(pg_catalog.=)
                guard_schema.fencing_guard_triggers('guard_schema.fencing_guard'::pg_catalog.regclass)
            THEN
                RETURN;
            END IF;
        EXCEPTION WHEN lock_not_available OR insufficient_privilege THEN
            NULL; -- falls through to the uncached check
        END;
    ELSIF pg_catalog.pg_current_xact_id_if_assigned() IS NULL THEN
        -- the entry check: this transaction has written nothing yet
        IF pg_catalog.current_setting('transaction_read_only') OPERATOR(pg_catalog.=) 'on' THEN
            RETURN;
        ELSIF current_user OPERATOR(pg_catalog.=) session_user
            AND pg_catalog.pg_try_advisory_xact_lock_shared(guard_schema.fencing_guard_key(p_resource))
            AND pg_catalog.pg_try_advisory_lock_shared(guard_schema.fencing_guard_key(''))
            AND pg_catalog.pg_advisory_unlock_shared(guard_schema.fencing_guard_key(''))
        THEN
            IF pg_catalog.current_setting('transaction_isolation') OPERATOR(pg_catalog.<>) 'read committed' THEN
                v_unused := guard_schema.fencing_guard_require_fresh(p_resource);
            END IF;
            PERFORM FROM guard_schema.fencing_guard AS fence WHERE fence.resource OPERATOR(pg_catalog.=) p_resource
                AND fence.token OPERATOR(pg_catalog.=) p_token AND fence.holder OPERATOR(pg_catalog.=) p_holder;
        END IF;
        IF FOUND AND v_versions OPERATOR(pg_catalog.=)
            guard_schema.fencing_guard_triggers('guard_schema.fencing_guard'::pg_catalog.regclass)
        THEN
            IF pg_catalog.current_setting('tcp_keepalives_idle')::pg_catalog.int4 OPERATOR(pg_catalog.>) 30 THEN
                v_unused := pg_catalog.set_config('tcp_keepalives_idle', '30', true);
                v_unused := pg_catalog.set_config('tcp_keepalives_interval', '10', true);
            END IF;
            v_unused := pg_catalog.set_config('fencing_guard.entered', pg_catalog.concat(v_entered, v_marker), true);
            RETURN;
        END IF;
    END IF;
    v_unused := guard_schema.fencing_guard_enter_uncached(p_resource, p_token, p_holder);
END
$guard$;

-- Creates the functions fencing_guard_enter_prepared and fencing_guard_enter_prepared_2 from the bodies of the two
-- procedures. An unprepared CALL is cheaper than a SELECT, because it needs no plan. A prepared SELECT is cheaper
-- still, because the server reuses its plan, whereas it copies a prepared CALL for each execution.
DO $guard$
DECLARE
    v_version text;
BEGIN
    FOREACH v_version IN ARRAY ARRAY['', '_2'] LOOP
        EXECUTE (SELECT format('CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enter_prepared%s('
                || 'p_resource text, p_token bigint, p_holder text) RETURNS void LANGUAGE plpgsql AS %L',
                v_version, prosrc)
            FROM pg_proc
            WHERE oid = format('guard_schema.fencing_guard3_enter%s(text, bigint, text)', v_version)::regprocedure);
    END LOOP;
END
$guard$;

CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enter_as_login(p_resource text, p_token bigint, p_holder text)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET role = 'none' AS $guard$
BEGIN
    CALL guard_schema.fencing_guard3_enter(p_resource, p_token, p_holder);
END
$guard$;

-- Undoes fencing_guard_enter_session for one resource, and does nothing if the session has not entered it. The setting
-- cannot tell that, because a rollback undoes it and keeps the lock. pg_locks also shows the entry of a transaction,
-- for which the unlock only warns.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_leave_session(p_resource text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET client_min_messages = error AS $guard$
DECLARE
    v_key bigint := guard_schema.fencing_guard_key(p_resource);
BEGIN
    PERFORM set_config('fencing_guard.entered_session', regexp_replace(entries, ' [^ ]+:' || v_key || ' ', ''), false)
    FROM current_setting('fencing_guard.entered_session', true) AS entries WHERE entries <> '';
    PERFORM FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid() AND objsubid = 1
        AND (classid::bigint << 32 | objid::bigint) = v_key;
    IF FOUND THEN
        PERFORM pg_advisory_unlock_shared(v_key);
    END IF;
END
$guard$;

-- Enters a resource until fencing_guard_leave_session, for a procedure that commits. The caller passes the process id
-- that the server gave it at login. Another id means that a pooler may hand the session to other clients, so the
-- function then does nothing and returns false.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enter_session(
    p_resource text, p_token bigint, p_holder text, p_pid integer
) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_entry text := guard_schema.fencing_guard_entry(p_resource, p_token, p_holder);
BEGIN
    IF p_pid IS DISTINCT FROM pg_backend_pid() THEN
        RETURN false;
    END IF;
    IF current_setting('transaction_read_only') = 'on' THEN
        RAISE EXCEPTION 'a session cannot enter resource "%" in a read-only transaction', p_resource
            USING ERRCODE = 'read_only_sql_transaction';
    END IF;
    -- the server counts the locks of a session, and one leave must undo any number of entries
    PERFORM guard_schema.fencing_guard_leave_session(p_resource);
    CALL guard_schema.fencing_guard3_enter(p_resource, p_token, p_holder);
    PERFORM pg_advisory_lock_shared(guard_schema.fencing_guard_key(p_resource));
    PERFORM set_config('fencing_guard.entered_session',
        concat(current_setting('fencing_guard.entered_session', true), v_entry), false);
    RETURN true;
END
$guard$;

-- Enters like fencing_guard_enter_session, but also verifies the triggers. A client cannot call fencing_guard3_enter_2
-- beforehand instead, because fencing_guard_leave_session would then write a warning to the server's log each time.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enter_session_2(
    p_resource text, p_token bigint, p_holder text, p_pid integer
) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_entry text := guard_schema.fencing_guard_entry(p_resource, p_token, p_holder);
BEGIN
    IF p_pid IS DISTINCT FROM pg_backend_pid() THEN
        RETURN false;
    END IF;
    IF current_setting('transaction_read_only') = 'on' THEN
        RAISE EXCEPTION 'a session cannot enter resource "%" in a read-only transaction', p_resource
            USING ERRCODE = 'read_only_sql_transaction';
    END IF;
    -- the server counts the locks of a session, and one leave must undo any number of entries
    PERFORM guard_schema.fencing_guard_leave_session(p_resource);
    CALL guard_schema.fencing_guard3_enter_2(p_resource, p_token, p_holder);
    PERFORM pg_advisory_lock_shared(guard_schema.fencing_guard_key(p_resource));
    PERFORM set_config('fencing_guard.entered_session',
        concat(current_setting('fencing_guard.entered_session', true), v_entry), false);
    RETURN true;
END
$guard$;
-- ==== Enforced tables ================================================================================================
-- Triggers that make an application's table reject writes whose token was not checked.

-- Raises the error for an unguarded write to an enforced table. A lock name is made of the row's values, so the message
-- has it only for a role that may read every row. PostgreSQL treats the key of a violated constraint alike. Without a
-- name, the message has the expression that computes it. A released script may replace this function, which changes
-- only the text.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_unfenced() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_table oid := coalesce(pg_partition_root(TG_RELID), TG_RELID);
    v_name  text;
BEGIN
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

-- Serialises enforce, lift and fence_rows for one table, with an advisory lock and a bounded wait.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lock_table(p_table regclass, p_lock_timeout integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
    PERFORM pg_advisory_xact_lock(1702261349, (p_table::oid::bigint - 2147483648)::integer);
END
$guard$;

-- Makes a table reject every write that did not pass the guard in the same transaction. The resource is an SQL
-- expression over the columns of a row, and must name objects outside pg_catalog with their schema. Idempotent. The
-- table is locked only if a trigger is missing, is disabled, has another expression, or calls fencing_guard_passed.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enforce_2(
    p_table regclass, p_resource text, p_lock_timeout integer DEFAULT 5000
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_name   text;
    v_table  text;
    v_args   bytea := convert_to(p_resource, getdatabaseencoding()) || decode('00', 'hex');
    v_wanted record;
BEGIN
    PERFORM guard_schema.fencing_guard_lock_table(p_table, p_lock_timeout);
    SELECT class.relname, format('%I.%I', space.nspname, class.relname) INTO STRICT v_name, v_table
    FROM pg_class AS class JOIN pg_namespace AS space ON space.oid = class.relnamespace WHERE class.oid = p_table;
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
    FOR v_wanted IN
        -- AFTER triggers see the final row, which no other trigger can change
        SELECT p_table AS relation, 'fencing_guard_' || lower(operation) AS name,
            format('AFTER %s ON %s FOR EACH ROW WHEN ((%s) IS NOT TRUE)', operation, v_table,
                (SELECT string_agg(format(
                    'guard_schema.fencing_guard_holds(guard_schema.fencing_guard_resource(%s))', side), ' AND ')
                    FROM unnest(sides) AS side)) AS definition
        FROM (VALUES ('INSERT', '{NEW}'::text[]), ('UPDATE', '{OLD,NEW}'), ('DELETE', '{OLD}')) AS written (operation, sides)
        UNION ALL
        -- a partition can be truncated by itself
        SELECT relid, 'fencing_guard_truncate', format('BEFORE TRUNCATE ON %s', relid)
        FROM (SELECT p_table AS relid UNION SELECT relid FROM pg_partition_tree(p_table)) AS parts
    LOOP
        CONTINUE WHEN EXISTS (SELECT FROM pg_trigger
            WHERE tgrelid = v_wanted.relation AND tgname = v_wanted.name AND tgenabled IN ('O', 'A') AND tgargs = v_args
                AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_trigger'::regclass AND objid = pg_trigger.oid
                    AND refclassid = 'pg_proc'::regclass AND refobjid = to_regprocedure('guard_schema.fencing_guard_passed(text)')));
        IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = v_wanted.relation AND tgname = v_wanted.name) THEN
            EXECUTE format('DROP TRIGGER %s ON %s', v_wanted.name, v_wanted.relation);
        END IF;
        EXECUTE format('CREATE TRIGGER %s %s EXECUTE FUNCTION guard_schema.fencing_guard_unfenced(%L)',
            v_wanted.name, v_wanted.definition, p_resource);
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

-- Extends fencing_guard_enforce_2: the table accepts entries, and the usual row costs one cached query. The triggers
-- keep their names, function and argument, so a released enforce leaves them. Their condition is an overload of
-- fencing_guard_resource, which a released lift drops and a released script accepts from the table's owner.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_enforce_3(
    p_table regclass, p_resource text, p_lock_timeout integer DEFAULT 5000
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_name      text;
    v_table     text;
    v_condition text;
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
    FOR v_wanted IN
        SELECT operation, sides, name, installed.oid AS existing, ARRAY(
            SELECT refobjid FROM pg_depend WHERE classid = 'pg_trigger'::regclass AND objid = installed.oid
                AND refclassid = 'pg_proc'::regclass AND tgenabled IN ('O', 'A')
                AND tgargs = convert_to(p_resource, getdatabaseencoding()) || decode('00', 'hex')) AS calls
        FROM (VALUES
            ('fencing_guard_insert', 'INSERT', 'NEW, NEW'),
            ('fencing_guard_update', 'UPDATE', 'OLD, NEW'),
            ('fencing_guard_delete', 'DELETE', 'OLD, OLD')
        ) AS written (name, operation, sides)
        LEFT JOIN pg_trigger AS installed ON tgrelid = p_table AND tgname = name
    LOOP
        CONTINUE WHEN v_condition::regprocedure::oid = ANY (v_wanted.calls);
        -- the trigger of a release is only slower, which is no reason to wait for a table in use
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
    -- keeps these triggers, adds the others, and validates the expression and the owner of the overload
    PERFORM guard_schema.fencing_guard_enforce_2(p_table, p_resource, p_lock_timeout);
END
$guard$;

-- Makes a table accept unguarded writes again. Idempotent.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_lift_2(p_table regclass, p_lock_timeout integer DEFAULT 5000)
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
-- ==== Row fences =====================================================================================================
-- Fences that are stored in two columns of the application's own rows instead of in fencing_guard. The client
-- fences a write by adding the token and the holder to its WHERE clause.

-- Adds the two columns of a row fence to a table. Idempotent. The table is locked only if a column is missing.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_fence_rows(p_table regclass, p_lock_timeout integer DEFAULT 5000)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    PERFORM guard_schema.fencing_guard_lock_table(p_table, p_lock_timeout);
    IF (SELECT count(*) FROM pg_attribute
        WHERE attrelid = p_table AND attname IN ('fence', 'fence_holder') AND NOT attisdropped) < 2
    THEN
        EXECUTE format('ALTER TABLE %s ADD COLUMN IF NOT EXISTS fence bigint,'
            || ' ADD COLUMN IF NOT EXISTS fence_holder text', p_table);
    END IF;
END
$guard$;

-- Returns a condition that compares the key column with the first parameter, and can use the column's index. The
-- cast can cut or round a key, so the texts must match too, as they do in an update.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_of_key_2(p_table regclass, p_column text) RETURNS text
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT format('%1$I = $1::%2$s AND %1$I::text = $1', p_column,
        (SELECT format_type(atttypid, -1) FROM pg_attribute WHERE attrelid = p_table AND attname = p_column));
$guard$;

-- Returns the number of rows of a key, their highest token, and whether all have the given token and holder.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_rows_2(
    p_table regclass, p_column text, p_key text, p_token bigint, p_holder text,
    OUT v_rows bigint, OUT v_highest bigint, OUT v_same boolean
) LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    EXECUTE format('SELECT count(*), max(fence),'
        || ' coalesce(bool_and((fence, fence_holder) IS NOT DISTINCT FROM ($2, $3)), true) FROM %s WHERE %s',
        p_table, guard_schema.fencing_guard_of_key_2(p_table, p_column))
    INTO v_rows, v_highest, v_same USING p_key, p_token, p_holder;
END
$guard$;

-- Advances the row fence in all rows of a key. The key must have at least one row.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_advance_rows_2(
    p_table regclass, p_column text, p_key text, p_resource text, p_token bigint, p_holder text, p_lock_timeout integer
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_found record;
BEGIN
    PERFORM guard_schema.fencing_guard_limit_lock_waits(p_lock_timeout);
    PERFORM guard_schema.fencing_guard_require_token(p_token);
    EXECUTE format('UPDATE %s SET fence = $2, fence_holder = $3 WHERE %s AND (fence IS NULL OR fence < $2'
        || ' OR (fence = $2 AND fence_holder = $3))', p_table, guard_schema.fencing_guard_of_key_2(p_table, p_column))
    USING p_key, p_token, p_holder;
    v_found := guard_schema.fencing_guard_rows_2(p_table, p_column, p_key, p_token, p_holder);
    IF v_found.v_rows = 0 THEN
        RAISE EXCEPTION 'resource "%" has no row in %: insert the row before the advance', p_resource, p_table USING ERRCODE = 'FG002';
    END IF;
    IF NOT v_found.v_same THEN
        PERFORM guard_schema.fencing_guard_stale(p_resource, p_token, v_found.v_highest);
    END IF;
END
$guard$;

-- Verifies the token after a statement wrote no row. A key without rows passes, because it has nothing to fence.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_confirm_rows_2(
    p_table regclass, p_column text, p_key text, p_resource text, p_token bigint, p_holder text
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_found record;
BEGIN
    v_found := guard_schema.fencing_guard_rows_2(p_table, p_column, p_key, p_token, p_holder);
    IF v_found.v_same THEN
        RETURN;
    END IF;
    IF v_found.v_highest IS NULL THEN
        RAISE EXCEPTION 'resource "%" has no fence in its row: advance before the first update', p_resource
            USING ERRCODE = 'FG002';
    END IF;
    IF p_token > v_found.v_highest THEN
        RAISE EXCEPTION 'token % of resource "%" was not advanced before the statement began: advance first',
            p_token, p_resource USING ERRCODE = 'FG004';
    END IF;
    PERFORM guard_schema.fencing_guard_stale(p_resource, p_token, v_found.v_highest);
END
$guard$;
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
-- ==== Installer ======================================================================================================
-- Closes the string v_objects, which the header opens. The block at the end chooses the schema, substitutes it for the
-- placeholder, executes the string, and verifies the owners of the objects.

-- Only the owner may call these functions. The procedures that raise and clean require the same privilege.
REVOKE EXECUTE ON FUNCTION guard_schema.fencing_guard_raise(bigint), guard_schema.fencing_guard_lower(text, bigint),
    guard_schema.fencing_guard_clean(interval) FROM PUBLIC;
$objects$;
    -- Shortens the long operation names of format 1. The trigger keeps new ones out, so the table is read only once.
    v_names   pg_catalog.text := $names$
DO $guard$
BEGIN
    IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'guard_schema.fencing_guard_operation'::regclass
        AND tgname = 'fencing_guard_shorten' AND tgenabled IN ('O', 'A'))
    THEN
        RETURN;
    END IF;
    DROP TRIGGER IF EXISTS fencing_guard_shorten ON guard_schema.fencing_guard_operation;
    CREATE TRIGGER fencing_guard_shorten BEFORE INSERT ON guard_schema.fencing_guard_operation
        FOR EACH ROW WHEN (octet_length(NEW.operation) > 1000) EXECUTE FUNCTION guard_schema.fencing_guard_shorten();
    -- if both names exist, the row with the short name stays, because only that row can have a result
    WITH long AS (DELETE FROM guard_schema.fencing_guard_operation WHERE octet_length(operation) > 1000 RETURNING *)
    INSERT INTO guard_schema.fencing_guard_operation AS done (resource, operation, token, done_at)
    SELECT resource, guard_schema.fencing_guard_operation_name(operation), token, done_at FROM long
    ON CONFLICT ON CONSTRAINT fencing_guard_operation_pkey DO UPDATE SET done_at = greatest(done.done_at, excluded.done_at);
    -- a transaction snapshot misses rows that were committed during the wait for the table, but a constraint sees them
    IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
        ALTER TABLE guard_schema.fencing_guard_operation ADD CONSTRAINT fencing_guard_short CHECK (octet_length(operation) <= 1000);
        ALTER TABLE guard_schema.fencing_guard_operation DROP CONSTRAINT fencing_guard_short;
    END IF;
EXCEPTION WHEN check_violation THEN
    RAISE EXCEPTION 'an operation was recorded during the upgrade: try again' USING ERRCODE = 'serialization_failure';
END
$guard$;
$names$;
BEGIN
    IF v_timeout OPERATOR(pg_catalog.=) '0' THEN
        PERFORM pg_catalog.set_config('lock_timeout', '5000', true);
    END IF;
    -- several services may run this at once; the lock ends with the transaction
    PERFORM pg_catalog.pg_advisory_xact_lock(7311294206452915847);
    -- reuses the table that this session sees, because a second one earlier on the search_path would hide it
    PERFORM pg_catalog.set_config('client_min_messages', 'warning', true);
    v_fence := pg_catalog.to_regclass('fencing_guard');
    v_first := pg_catalog.current_schema();
    PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
    SELECT coalesce((SELECT nspname FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
        WHERE pg_class.oid = v_fence), v_first) INTO v_schema;
    IF v_schema <> v_first THEN
        RAISE WARNING 'schema % gets no guard of its own, and shares the fences and lock names of schema %',
            v_first, v_schema;
    END IF;
    -- rejects schema names that would need more than one kind of quoting
    IF v_schema IS NULL OR left(v_schema, 3) = 'pg_' OR v_schema <> translate(v_schema, '$%''' || chr(92), '') THEN
        RAISE EXCEPTION 'fencing_guard cannot be in the schema %, the first of the search_path', coalesce(v_schema, '(none)')
            USING ERRCODE = 'FG009';
    END IF;
    IF NOT has_schema_privilege(v_schema, 'CREATE')
        OR v_fence IS NOT NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = v_fence)
    THEN
        RAISE EXCEPTION 'only the owner can create or upgrade fencing_guard in schema %: role % lacks CREATE or ownership',
            v_schema, current_user USING ERRCODE = 'FG009';
    END IF;
    v_earlier := ARRAY(SELECT oid FROM pg_proc
        WHERE pronamespace = quote_ident(v_schema)::regnamespace AND proname ~ '^fencing_guard3?_');
    EXECUTE replace(replace(v_objects, 'guard_schema.', quote_ident(v_schema) || '.'),
        '''guard_schema''', quote_literal(quote_ident(v_schema)));
    -- All roles may call a new routine, even if default privileges deny it, because the table privileges decide.
    -- An existing routine keeps the privileges that its owner has chosen.
    FOR v_routine IN
        SELECT oid FROM pg_proc WHERE pronamespace = quote_ident(v_schema)::regnamespace AND oid <> ALL (v_earlier)
            AND proname ~ '^fencing_guard3?_' AND proname !~ '^fencing_guard_(raise|lower|clean)$'
    LOOP
        EXECUTE format('GRANT EXECUTE ON ROUTINE %s TO PUBLIC', v_routine);
    END LOOP;
    -- rejects objects that another role created first, because the guard would call or read them as its own
    SELECT string_agg(object, ', '), min(owner) INTO v_foreign, v_owner FROM (
        SELECT 'table ' || relname AS object, relowner AS owner FROM pg_class
        WHERE relnamespace = quote_ident(v_schema)::regnamespace AND relname IN ('fencing_guard', 'fencing_guard_operation')
        UNION ALL
        SELECT 'function ' || proname, proowner FROM pg_proc
        WHERE pronamespace = quote_ident(v_schema)::regnamespace AND proname ~ '^fencing_guard3?_'
            AND proname NOT IN ('fencing_guard_resource', 'fencing_guard_ends_no_session')
    ) AS found WHERE owner NOT IN (
        SELECT oid FROM pg_roles WHERE rolname = current_user OR rolsuper
        UNION ALL SELECT nspowner FROM pg_namespace WHERE nspname = v_schema
        UNION ALL SELECT datdba FROM pg_database WHERE datname = current_database());
    IF v_foreign IS NOT NULL THEN
        RAISE EXCEPTION 'schema % has guard objects that another role owns and could change. If that role is this application''s other user, run ALTER ROLE % SET role = % and reconnect. The objects: %',
            v_schema, quote_ident(session_user), v_owner, v_foreign USING ERRCODE = 'FG009';
    END IF;
    -- only after the check of the owners: a write runs the triggers of its table
    EXECUTE replace(v_names, 'guard_schema.', quote_ident(v_schema) || '.');
    PERFORM pg_catalog.set_config('search_path', v_path, true);
    PERFORM pg_catalog.set_config('lock_timeout', v_timeout, true);
    PERFORM pg_catalog.set_config('client_min_messages', v_logging, true);
END
$install$;
