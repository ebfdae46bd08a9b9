-- The tables and functions of the fencing guard, for PostgreSQL 13 and newer. Idempotent: it changes no fence row.
--
-- The script is one statement, so it is atomic even if a tool splits scripts. Every called object is in pg_catalog or
-- is named with its schema, so objects that other users create on the search_path are never called (CVE-2018-1058). The
-- role needs CREATE on the schema, and must own any existing objects of the guard.
--
-- A released version installs its own functions whenever it starts. A function whose logic differs from that of a
-- release therefore has a new name, and so have its callers. The released names are at the end of the objects.
DO $install$
DECLARE
    v_path    pg_catalog.text := pg_catalog.current_setting('search_path');
    v_timeout pg_catalog.text := pg_catalog.current_setting('lock_timeout');
    v_words   pg_catalog.text := pg_catalog.current_setting('client_min_messages');
    v_fence   pg_catalog.oid;
    v_schema  pg_catalog.text;
    v_foreign pg_catalog.text;
    v_objects pg_catalog.text := $objects$

-- One row per resource, with the highest token and its holder. The row with the empty name is the floor: it keeps the
-- highest token of all deleted rows, and is created with the first resource.
CREATE TABLE IF NOT EXISTS guard_schema.fencing_guard (
    resource    text COLLATE "C" PRIMARY KEY,
    token       bigint           NOT NULL CONSTRAINT fencing_guard_token_check CHECK (token > 0 OR resource = ''),
    holder      text             NOT NULL CHECK (holder ~ '^[0-9a-f]{32}$'),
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

-- The upgrade from format 1 alters both tables. No lock order is safe: writeOnce takes the fence first, and a check
-- inside Once takes it last. So the wait for the second table ends before a blocked writer checks for a deadlock, and
-- the next attempt swaps the order.
DO $guard$
DECLARE
    v_tables  regclass[] := ARRAY['guard_schema.fencing_guard', 'guard_schema.fencing_guard_operation'];
    v_timeout text := current_setting('lock_timeout');
    v_end     timestamptz := clock_timestamp() + v_timeout::interval;
    v_yield   timestamptz;
    v_millis  integer;
BEGIN
    IF EXISTS (SELECT FROM pg_attribute WHERE attrelid = v_tables[2] AND attname = 'result') THEN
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
-- table lock.
DO $guard$
DECLARE
    v_function record;
BEGIN
    FOR v_function IN
        SELECT * FROM (VALUES
            ('fencing_guard_passed', 'fencing_guard_holds', '(text)'),
            ('fencing_guard_begin', 'fencing_guard_after_insert', '()'),
            ('fencing_guard_bury', 'fencing_guard_after_delete', '()')
        ) AS renamed (released, name, parameters)
        WHERE to_regprocedure('guard_schema.' || released || parameters) IS NOT NULL
            AND to_regprocedure('guard_schema.' || name || parameters) IS NULL
    LOOP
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

-- Upgrades older schemas to allow a floor of 0.
DO $guard$
BEGIN
    IF EXISTS (SELECT FROM pg_constraint WHERE conrelid = 'guard_schema.fencing_guard'::regclass
        AND conname = 'fencing_guard_token_check' AND strpos(pg_get_constraintdef(oid), 'resource') = 0)
    THEN
        ALTER TABLE guard_schema.fencing_guard DROP CONSTRAINT fencing_guard_token_check;
        ALTER TABLE guard_schema.fencing_guard
            ADD CONSTRAINT fencing_guard_token_check CHECK (token > 0 OR resource = '');
    END IF;
END
$guard$;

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

-- Rejects any change that would lower a fence.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_keep() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RAISE EXCEPTION 'the fence only rises: % of fencing_guard refused', TG_OP USING ERRCODE = 'FG006';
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
-- it and has no holder, so its former holder must acquire again. The lock keeps the floor from rising until the row is
-- committed.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_after_insert() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
DECLARE
    v_stack text;
    v_floor bigint;
BEGIN
    PERFORM guard_schema.fencing_guard_lay_floor();
    SELECT fence.token INTO v_floor FROM guard_schema.fencing_guard AS fence WHERE fence.resource = '' FOR SHARE;
    IF NEW.token <= v_floor THEN
        UPDATE guard_schema.fencing_guard AS fence SET token = v_floor, holder = repeat('0', 32)
        WHERE fence.resource = NEW.resource;
        -- the advance of format 1 does not read its row again: it relies on this trigger to refuse the token
        GET DIAGNOSTICS v_stack = PG_CONTEXT;
        IF strpos(v_stack, 'fencing_guard_advance(text,') > 0 THEN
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

-- Raises all fences and the floor to a token that was never granted. The owner calls it after restoring a backup.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_raise(p_token bigint) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
        RAISE EXCEPTION 'fencing_guard_raise must run at READ COMMITTED, so that it sees concurrent commits'
            USING ERRCODE = 'FG006';
    END IF;
    PERFORM guard_schema.fencing_guard_require_token(p_token);
    PERFORM guard_schema.fencing_guard_lay_floor();
    -- waits for running first advances, so the next statement sees their rows
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, advanced_at = now()
    WHERE fence.resource = '' AND fence.token < p_token;
    UPDATE guard_schema.fencing_guard AS fence SET token = p_token, holder = repeat('0', 32), advanced_at = now()
    WHERE fence.token < p_token;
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

-- Deletes the fences that were not advanced within the age, and returns their number. An old row stays unless a younger
-- row has a higher token. Such a token cannot come from one rising source, and as the floor it would block all new
-- resources. Only the owner may call it.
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

DO $guard$
DECLARE
    v_wanted record;
BEGIN
    FOR v_wanted IN
        SELECT * FROM (VALUES
            ('fencing_guard_rise', 'BEFORE UPDATE', 'FOR EACH ROW WHEN (NEW.resource <> OLD.resource OR NEW.token < OLD.token'
                || ' OR (NEW.token = OLD.token AND NEW.holder <> OLD.holder AND NEW.holder <> repeat(''0'', 32)))',
                'fencing_guard_keep'),
            ('fencing_guard_floor', 'BEFORE DELETE', 'FOR EACH ROW WHEN (OLD.resource = '''')', 'fencing_guard_keep'),
            ('fencing_guard_truncate', 'BEFORE TRUNCATE', '', 'fencing_guard_keep'),
            ('fencing_guard_bury', 'AFTER DELETE', 'REFERENCING OLD TABLE AS gone', 'fencing_guard_after_delete'),
            ('fencing_guard_begin', 'AFTER INSERT', 'FOR EACH ROW WHEN (NEW.resource <> '''')', 'fencing_guard_after_insert'),
            ('fencing_guard_merge_floor', 'BEFORE INSERT', 'FOR EACH ROW WHEN (NEW.resource = '''' AND NEW.token > 0)',
                'fencing_guard_merge_floor')
        ) AS wanted (name, event, condition, action)
    LOOP
        CONTINUE WHEN EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'guard_schema.fencing_guard'::regclass
            AND tgname = v_wanted.name AND tgenabled IN ('O', 'A')
            AND tgfoid = to_regprocedure('guard_schema.' || v_wanted.action || '()')
            AND tgargs = convert_to(v_wanted.condition, getdatabaseencoding()) || decode('00', 'hex'));
        EXECUTE format('DROP TRIGGER IF EXISTS %I ON guard_schema.fencing_guard', v_wanted.name);
        -- the argument identifies the version of the trigger
        EXECUTE format('CREATE TRIGGER %I %s ON guard_schema.fencing_guard %s EXECUTE FUNCTION guard_schema.%I(%L)',
            v_wanted.name, v_wanted.event, v_wanted.condition, v_wanted.action, v_wanted.condition);
    END LOOP;
END
$guard$;

-- Tells whether this transaction has passed the guard for a resource: it holds the lock of the fence row, taken outside
-- any savepoint. Volatile, because the row can be newer than the snapshot of the calling statement.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_holds(p_resource text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RETURN EXISTS (SELECT FROM guard_schema.fencing_guard AS fence
        WHERE fence.resource = p_resource AND fence.xmax = pg_current_xact_id_if_assigned()::xid);
END
$guard$;

-- Each update of format 1 calls this after it has locked the fence row, and needs a non-null result. Variadic, because
-- released versions of format 2 drop fencing_guard_note(text) when they start. If both exist, PostgreSQL prefers the
-- plain function.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_note(VARIADIC p_resources text[]) RETURNS text
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $guard$
    SELECT p_resources[1];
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

-- Advances and checks a fence as the first statement of a transaction, so that one commit serves both. Returns false
-- and changes no row unless the fence exists below the token, and later statements see all earlier commits. The caller
-- then advances in a transaction of its own, which also explains a refusal.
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

-- Explains a refusal in a WHERE clause. Declared STABLE, so that the condition is evaluated once, before any row.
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
-- of the holder keeps the fence locked.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_check_commit(
    p_resource text, p_token bigint, p_holder text, p_lock_timeout integer, p_is_held boolean
) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    IF pg_current_xact_id_if_assigned() IS NULL THEN
        RETURN;
    END IF;
    -- finds no row for a stale holder, which so never waits for a successor that may wait for its rows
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

-- Raises the error for an unguarded write to an enforced table.
CREATE OR REPLACE FUNCTION guard_schema.fencing_guard_unfenced() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $guard$
BEGIN
    RAISE EXCEPTION '% of table "%" did not pass the guard', TG_OP, TG_TABLE_NAME
        USING ERRCODE = 'FG005', HINT = 'check the row''s resource first, in the same transaction: ' || TG_ARGV[0];
END
$guard$;

-- Serialises enforce and lift for one table, with a bounded wait.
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

-- Released clients, their triggers and users' SQL call these names. A function of format 2 stays, so that its callers
-- do not switch between two versions with each start. One of format 1 is replaced: it depends on the search_path.
DO $guard$
DECLARE
    v_name record;
BEGIN
    FOR v_name IN
        SELECT released, today.* FROM (VALUES
            ('advance', 'advance_2'), ('advance_rows', 'advance_rows_2'), ('check', 'check_2'),
            ('check_all', 'check_all_2'), ('check_once', 'check_once_2'), ('confirm', 'confirm_2'),
            ('confirm_rows', 'confirm_rows_2'), ('enforce', 'enforce_2'), ('lift', 'lift_2'), ('passed', 'holds'),
            ('refuse', 'explain_refusal'), ('refused', 'refused_2'), ('still_passed', 'still_passed_2')
        ) AS names (released, name)
        JOIN pg_proc AS today ON pronamespace = 'guard_schema'::regnamespace AND proname = 'fencing_guard_' || name
        WHERE NOT EXISTS (SELECT FROM pg_proc AS kept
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

-- Lets all roles call the functions, even if default privileges deny it: the table privileges decide. Only the owner
-- may call raise, lower and clean.
DO $guard$
DECLARE
    v_function regprocedure;
BEGIN
    FOR v_function IN
        SELECT oid FROM pg_proc WHERE pronamespace = 'guard_schema'::regnamespace AND left(proname, 14) = 'fencing_guard_'
            AND proname <> 'fencing_guard_resource'
    LOOP
        IF v_function IN ('guard_schema.fencing_guard_raise(bigint)'::regprocedure,
            'guard_schema.fencing_guard_lower(text, bigint)'::regprocedure,
            'guard_schema.fencing_guard_clean(interval)'::regprocedure)
        THEN
            EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', v_function);
        ELSE
            EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO PUBLIC', v_function);
        END IF;
    END LOOP;
END
$guard$;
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
    v_schema := pg_catalog.current_schema();
    PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
    SELECT coalesce((SELECT nspname FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
        WHERE pg_class.oid = v_fence), v_schema) INTO v_schema;
    -- rejects schema names that would need more than one kind of quoting
    IF v_schema IS NULL OR left(v_schema, 3) = 'pg_' OR v_schema <> translate(v_schema, '$%''' || chr(92), '') THEN
        RAISE EXCEPTION 'fencing_guard cannot be in the schema %, the first of the search_path', coalesce(v_schema, '(none)')
            USING ERRCODE = 'FG009';
    END IF;
    IF NOT has_schema_privilege(quote_ident(v_schema), 'CREATE')
        OR v_fence IS NOT NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = v_fence)
    THEN
        RAISE EXCEPTION 'only the owner can create or upgrade fencing_guard in schema %: role % lacks CREATE or ownership',
            v_schema, current_user USING ERRCODE = 'FG009';
    END IF;
    EXECUTE replace(replace(v_objects, 'guard_schema.', quote_ident(v_schema) || '.'),
        '''guard_schema''', quote_literal(quote_ident(v_schema)));
    -- rejects objects that another role created first, because the guard would call or read them as its own
    SELECT string_agg(object, ', ') INTO v_foreign FROM (
        SELECT 'table ' || relname AS object, relowner AS owner FROM pg_class
        WHERE relnamespace = quote_ident(v_schema)::regnamespace AND relname IN ('fencing_guard', 'fencing_guard_operation')
        UNION ALL
        SELECT 'function ' || proname, proowner FROM pg_proc
        WHERE pronamespace = quote_ident(v_schema)::regnamespace AND left(proname, 14) = 'fencing_guard_'
            AND proname <> 'fencing_guard_resource'
    ) AS found WHERE owner NOT IN (
        SELECT oid FROM pg_roles WHERE rolname = current_user OR rolsuper
        UNION ALL SELECT nspowner FROM pg_namespace WHERE nspname = v_schema
        UNION ALL SELECT datdba FROM pg_database WHERE datname = current_database());
    IF v_foreign IS NOT NULL THEN
        RAISE EXCEPTION 'schema % has guard objects that another role owns and could change: %', v_schema, v_foreign
            USING ERRCODE = 'FG009';
    END IF;
    -- only after the check of the owners: a write runs the triggers of its table
    EXECUTE replace(v_names, 'guard_schema.', quote_ident(v_schema) || '.');
    PERFORM pg_catalog.set_config('search_path', v_path, true);
    PERFORM pg_catalog.set_config('lock_timeout', v_timeout, true);
    PERFORM pg_catalog.set_config('client_min_messages', v_words, true);
END
$install$;
