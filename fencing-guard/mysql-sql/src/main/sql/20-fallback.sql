
-- PROCEDURES OF OLDER RELEASES
-- Do not change or remove these: older instances and users' SQL call them. This release falls back to advance_2,
-- fence_off_2, check and begin while the newer procedures are missing or not granted. All procedures in this section
-- ignore fencing_guard_ends_no_session.

-- Checks a token in the transaction of the caller, and leaves no setting behind. An error replaces that transaction
-- with a read-only one, so that a caller who ignores the error cannot write.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_check(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lease_millis BIGINT, p_lock_seconds INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    DECLARE v_token, v_seen_token BIGINT;
    DECLARE v_until, v_seen_until DATETIME(6);
    BEGIN
        -- in auto-commit, a savepoint ends with its own statement
        DECLARE EXIT HANDLER FOR 1305
            SIGNAL SQLSTATE 'FG003' SET MYSQL_ERRNO = 31103, MESSAGE_TEXT = 'no transaction is open';
        SAVEPOINT fencing_guard_probe;
        RELEASE SAVEPOINT fencing_guard_probe;
    END;
    BEGIN
        DECLARE CONTINUE HANDLER FOR NOT FOUND BEGIN END;
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
            ROLLBACK AND NO CHAIN NO RELEASE;
            START TRANSACTION READ ONLY;
            SET @@session.innodb_lock_wait_timeout = v_timeout;
            RESIGNAL;
        END;
        SET @@session.innodb_lock_wait_timeout = LEAST(v_timeout, p_lock_seconds);
        -- a locking read returns the newest row, and a plain read returns the snapshot that the caller will see
        SELECT token, check_until INTO v_token, v_until FROM fencing_guard WHERE resource = p_resource FOR UPDATE;
        SELECT token, check_until INTO v_seen_token, v_seen_until FROM fencing_guard WHERE resource = p_resource;
        CALL fencing_guard_pass(p_resource, p_token, p_holder, p_lease_millis);
        IF NOT (v_seen_token <=> v_token) OR (p_token > v_token AND NOT (v_seen_until <=> v_until)) THEN
            SIGNAL SQLSTATE 'FG004' SET MYSQL_ERRNO = 31104,
                MESSAGE_TEXT = 'the snapshot of the transaction can lack writes of an earlier holder; begin again';
        END IF;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
    END;
END
//

-- Begins a guarded transaction, and records the operation unless it is empty. Auto-commit goes off, so that statements
-- after an unexpected end of the transaction are not committed. After an error other than 1568, the client rolls back
-- and resets the session. The reply is 1 if the work must run, followed by the address of the session.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_begin(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lease_millis BIGINT, p_lock_seconds INT,
    p_idle_seconds INT, p_operation VARBINARY(1536))
SQL SECURITY INVOKER
BEGIN
    DECLARE v_first INT DEFAULT 1;
    BEGIN
        DECLARE EXIT HANDLER FOR 1305 BEGIN END;
        SAVEPOINT fencing_guard_probe;
        RELEASE SAVEPOINT fencing_guard_probe;
        SIGNAL SQLSTATE '25001' SET MYSQL_ERRNO = 1568, MESSAGE_TEXT = 'a transaction is already open';
    END;
    SET @fencing_guard_idle = @@session.wait_timeout, @fencing_guard_wait = @@session.innodb_lock_wait_timeout,
        @fencing_guard_check = UUID_SHORT(), @@session.autocommit = 0,
        @@session.wait_timeout = LEAST(CAST(@@session.wait_timeout AS SIGNED), p_idle_seconds),
        @@session.innodb_lock_wait_timeout = LEAST(CAST(@@session.innodb_lock_wait_timeout AS SIGNED), p_lock_seconds);
    CALL fencing_guard_pass(p_resource, p_token, p_holder, p_lease_millis);
    IF LENGTH(p_operation) > 0 THEN
        BEGIN
            DECLARE EXIT HANDLER FOR 1062 SET v_first = 0;
            INSERT INTO fencing_guard_operation (resource, operation, token, done_at)
            VALUES (p_resource, p_operation, p_token, UTC_TIMESTAMP(6));
        END;
    END IF;
    SAVEPOINT fencing_guard;
    SELECT CONCAT_WS(' ', v_first, CONNECTION_ID(), UUID_SHORT() >> 24, @@port, @@hostname) AS begun;
END
//

-- Terminates the session of a holder that is idle in its transaction after the end of its lease. Only an uncommitted
-- check counts, so its session still exists and locks the fence. A user may only see and terminate the sessions of the
-- same user.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_evict(p_resource VARBINARY(1536), p_up_to BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_committed DATETIME(6);
    DECLARE v_session, v_idle BIGINT UNSIGNED;
    DECLARE EXIT HANDLER FOR 1094, 1095 BEGIN END;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    START TRANSACTION;
    SELECT MAX(check_until) INTO v_committed FROM fencing_guard WHERE resource = p_resource;
    COMMIT AND NO CHAIN NO RELEASE;
    SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;
    START TRANSACTION;
    SELECT MAX(check_session) INTO v_session FROM fencing_guard
    WHERE resource = p_resource AND token <= p_up_to AND check_until < UTC_TIMESTAMP(6)
        AND NOT (check_until <=> v_committed);
    COMMIT AND NO CHAIN NO RELEASE;
    IF v_session IS NOT NULL THEN
        SELECT MAX(ID) INTO v_idle FROM information_schema.PROCESSLIST
        WHERE ID = v_session AND COMMAND = 'Sleep' AND TIME > 0;
        IF v_idle IS NOT NULL THEN
            KILL CONNECTION v_idle;
        END IF;
    END IF;
END
//

-- Begins a transaction that locks a fence, if it exists. After each second of waiting, it looks for a paused holder
-- with a token up to p_up_to. READ COMMITTED locks no gaps, so a missing fence blocks no neighbour.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_lock(
    p_resource VARBINARY(1536), p_up_to BIGINT, p_lock_seconds INT, OUT p_token BIGINT, OUT p_holder BINARY(16))
SQL SECURITY INVOKER
BEGIN
    DECLARE v_left INT DEFAULT LEAST(CAST(@@session.innodb_lock_wait_timeout AS SIGNED), p_lock_seconds);
    DECLARE v_blocked BOOLEAN;
    SET @@session.innodb_lock_wait_timeout = 1;
    REPEAT
        BEGIN
            DECLARE CONTINUE HANDLER FOR NOT FOUND BEGIN END;
            DECLARE EXIT HANDLER FOR 1205 BEGIN
                ROLLBACK AND NO CHAIN NO RELEASE;
                CALL fencing_guard_evict(p_resource, p_up_to);
                SET v_blocked = TRUE, v_left = v_left - 1;
            END;
            SET v_blocked = FALSE;
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
            START TRANSACTION;
            SELECT token, holder INTO p_token, p_holder FROM fencing_guard WHERE resource = p_resource FOR UPDATE;
        END;
    UNTIL NOT v_blocked OR v_left < 0 END REPEAT;
    IF v_blocked THEN
        SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1205, MESSAGE_TEXT = 'Lock wait timeout exceeded';
    END IF;
END
//

-- Advances a fence in a transaction of its own. Accepts a higher token, or the same token of the same holder.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_advance(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lock_seconds INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    DECLARE v_token BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE EXIT HANDLER FOR 1568 BEGIN SET @@session.innodb_lock_wait_timeout = v_timeout; RESIGNAL; END;
    DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        ROLLBACK AND NO CHAIN NO RELEASE;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
        RESIGNAL;
    END;
    CALL fencing_guard_lock(p_resource, p_token - 1, p_lock_seconds, v_token, v_holder);
    IF v_token IS NULL THEN
        -- a new fence starts at the floor, and the shared lock keeps the floor from rising until the commit
        SET @@session.innodb_lock_wait_timeout = LEAST(v_timeout, p_lock_seconds);
        SELECT MAX(token) INTO v_token FROM fencing_guard WHERE resource = '' LOCK IN SHARE MODE;
        IF v_token IS NULL THEN
            INSERT INTO fencing_guard (resource, token, holder, advanced_at) VALUES ('', 0, '', UTC_TIMESTAMP(6))
            ON DUPLICATE KEY UPDATE token = token;
            SELECT token INTO v_token FROM fencing_guard WHERE resource = '' LOCK IN SHARE MODE;
        END IF;
        INSERT INTO fencing_guard (resource, token, holder, advanced_at)
        VALUES (p_resource, v_token, '', UTC_TIMESTAMP(6))
        ON DUPLICATE KEY UPDATE token = token;
        SELECT token, holder INTO v_token, v_holder FROM fencing_guard WHERE resource = p_resource FOR UPDATE;
    END IF;
    IF v_token > p_token OR (v_token = p_token AND v_holder <> p_holder) THEN
        CALL fencing_guard_refuse(v_token);
    END IF;
    UPDATE fencing_guard SET token = p_token, holder = p_holder, advanced_at = UTC_TIMESTAMP(6)
    WHERE resource = p_resource;
    COMMIT AND NO CHAIN NO RELEASE;
    SET @@session.innodb_lock_wait_timeout = v_timeout;
    SELECT 'committed' AS outcome;
END
//

-- Rejects all tokens up to a value. A resource without a fence stays without one.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_fence_off(p_resource VARBINARY(1536), p_up_to BIGINT, p_lock_seconds INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    DECLARE v_token BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE EXIT HANDLER FOR 1568 BEGIN SET @@session.innodb_lock_wait_timeout = v_timeout; RESIGNAL; END;
    DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        ROLLBACK AND NO CHAIN NO RELEASE;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
        RESIGNAL;
    END;
    CALL fencing_guard_lock(p_resource, p_up_to, p_lock_seconds, v_token, v_holder);
    UPDATE fencing_guard SET token = p_up_to, holder = '', advanced_at = UTC_TIMESTAMP(6)
    WHERE resource = p_resource AND token <= p_up_to AND v_token IS NOT NULL;
    COMMIT AND NO CHAIN NO RELEASE;
    SET @@session.innodb_lock_wait_timeout = v_timeout;
    SELECT IF(v_token IS NULL, 'missing', 'committed') AS outcome;
END
//

-- Terminates the sessions that have entered, and adds each to a list as "resource:session,", with the resource in
-- hexadecimal digits. Returns a session that this user may not terminate, if there is one. A caller without the lock of
-- the fence passes p_up_to: another advance of the same holder can come first, and the entries are then those of that
-- holder. A session that was seen before the fence is found below the token has entered under an earlier one.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_end_entries(
    p_resource VARBINARY(1536), p_entries VARCHAR(64) CHARACTER SET ascii, p_up_to BIGINT,
    INOUT p_ended MEDIUMTEXT CHARACTER SET ascii, OUT p_denied BIGINT UNSIGNED)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_place INT DEFAULT 0;
    DECLARE v_session BIGINT UNSIGNED;
    DECLARE v_is_below BOOLEAN DEFAULT TRUE;
    WHILE v_place < 32 DO
        SET v_session = IS_USED_LOCK(CONCAT(p_entries, v_place));
        IF v_session <> CONNECTION_ID() AND NOT FIND_IN_SET(CONCAT(HEX(p_resource), ':', v_session), p_ended) THEN
            IF p_up_to IS NOT NULL THEN
                CALL fencing_guard_is_below(p_resource, p_up_to, v_is_below);
            END IF;
            IF v_is_below AND IS_USED_LOCK(CONCAT(p_entries, v_place)) = v_session THEN
                BEGIN
                    DECLARE EXIT HANDLER FOR 1094 BEGIN END;
                    DECLARE EXIT HANDLER FOR 1095 SET p_denied = v_session;
                    KILL CONNECTION v_session;
                    SET p_ended = CONCAT(p_ended, HEX(p_resource), ':', v_session, ',');
                END;
            END IF;
        END IF;
        SET v_place = v_place + 1;
    END WHILE;
END
//

-- Waits for the transactions that have entered under a token up to p_up_to, and terminates those that outlast the grace
-- period. It continues if it may not terminate a session, because the check rejects the commit of that session anyway.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_await_entries(
    p_resource VARBINARY(1536), p_entries VARCHAR(64) CHARACTER SET ascii, p_up_to BIGINT, p_grace_millis INT,
    INOUT p_ended MEDIUMTEXT CHARACTER SET ascii)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_session BIGINT UNSIGNED;
    DECLARE v_is_below BOOLEAN DEFAULT TRUE;
    CALL fencing_guard_find_entry(p_entries, v_session);
    WHILE v_session IS NOT NULL AND v_is_below AND p_grace_millis > 0 DO
        CALL fencing_guard_is_below(p_resource, p_up_to, v_is_below);
        DO SLEEP(0.005);
        SET p_grace_millis = p_grace_millis - 5;
        CALL fencing_guard_find_entry(p_entries, v_session);
    END WHILE;
    IF v_session IS NOT NULL AND v_is_below THEN
        CALL fencing_guard_end_entries(p_resource, p_entries, p_up_to, p_ended, v_session);
    END IF;
END
//

-- Terminates the sessions whose statements could commit again without a check, and waits until they are gone. Call it
-- between the change of a fence and its commit. Its error message is that of the release, and is outdated: do not grant
-- CONNECTION_ADMIN, which lets a holder commit on a read-only server. Upgrade the client, and see "Sessions of other
-- users" in docs/fencing-mysql.md.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_stop_statements(
    p_resource VARBINARY(1536), p_entries VARCHAR(64) CHARACTER SET ascii, p_millis INT,
    INOUT p_ended MEDIUMTEXT CHARACTER SET ascii)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_session, v_denied BIGINT UNSIGNED;
    DECLARE v_message VARCHAR(128);
    CALL fencing_guard_find_entry(p_entries, v_session);
    WHILE v_session IS NOT NULL DO
        CALL fencing_guard_end_entries(p_resource, p_entries, NULL, p_ended, v_denied);
        IF p_millis <= 0 THEN
            SET v_message = CONCAT('session ', v_session, ' of an earlier holder can still commit',
                IF(v_denied IS NULL, '', ': grant CONNECTION_ADMIN to this user, or end that session'));
            SIGNAL SQLSTATE 'FG004' SET MYSQL_ERRNO = 31104, MESSAGE_TEXT = v_message;
        END IF;
        DO SLEEP(0.005);
        SET p_millis = p_millis - 5;
        CALL fencing_guard_find_entry(p_entries, v_session);
    END WHILE;
END
//

-- Changes a fence in a transaction of its own, and terminates the sessions of the earlier holders. With a holder, it
-- advances like fencing_guard_advance. Without one, it rejects all tokens up to p_token, like fencing_guard_fence_off.
-- It returns the fence as it has found it, and changes nothing if that fence is higher.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_change(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lock_seconds INT, p_grace_millis INT,
    OUT p_found_token BIGINT, OUT p_found_holder BINARY(16), INOUT p_ended MEDIUMTEXT CHARACTER SET ascii)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    DECLARE v_left INT DEFAULT LEAST(CAST(@@session.innodb_lock_wait_timeout AS SIGNED), p_lock_seconds);
    DECLARE v_up_to BIGINT DEFAULT IF(p_holder IS NULL, p_token, p_token - 1);
    DECLARE v_transactions, v_statements VARCHAR(64) CHARACTER SET ascii;
    DECLARE v_blocked BOOLEAN;
    DECLARE EXIT HANDLER FOR 1568 RESIGNAL;
    DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        ROLLBACK AND NO CHAIN NO RELEASE;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
        RESIGNAL;
    END;
    -- fails inside a transaction, before anything has happened
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    CALL fencing_guard_name_entries(p_resource, v_transactions, v_statements);
    REPEAT
        BEGIN
            DECLARE EXIT HANDLER FOR 1205 BEGIN
                ROLLBACK AND NO CHAIN NO RELEASE;
                SET v_blocked = TRUE, v_left = v_left - 1;
            END;
            SET v_blocked = FALSE;
            CALL fencing_guard_await_entries(p_resource, v_transactions, v_up_to, p_grace_millis, p_ended);
            -- an application may have made its session read-only
            SET TRANSACTION READ WRITE;
            CALL fencing_guard_lock(p_resource, v_up_to, 0, p_found_token, p_found_holder);
            IF p_found_token IS NULL AND p_holder IS NOT NULL THEN
                -- a new fence starts at the floor, and the shared lock keeps the floor from rising until the commit
                SELECT MAX(token) INTO p_found_token FROM fencing_guard FORCE INDEX (PRIMARY)
                WHERE resource = '' LOCK IN SHARE MODE;
                IF p_found_token IS NULL THEN
                    INSERT INTO fencing_guard (resource, token, holder, advanced_at) VALUES ('', 0, '', UTC_TIMESTAMP(6))
                    ON DUPLICATE KEY UPDATE token = token;
                    SELECT token INTO p_found_token FROM fencing_guard WHERE resource = '' LOCK IN SHARE MODE;
                END IF;
                INSERT INTO fencing_guard (resource, token, holder, advanced_at)
                VALUES (p_resource, p_found_token, '', UTC_TIMESTAMP(6))
                ON DUPLICATE KEY UPDATE token = token;
                SELECT token, holder INTO p_found_token, p_found_holder FROM fencing_guard
                WHERE resource = p_resource FOR UPDATE;
            END IF;
            IF p_found_token <= v_up_to OR (p_found_token = p_token AND p_found_holder = p_holder) THEN
                UPDATE fencing_guard SET token = p_token, holder = COALESCE(p_holder, ''), advanced_at = UTC_TIMESTAMP(6)
                WHERE resource = p_resource;
                IF p_found_token <= v_up_to THEN
                    CALL fencing_guard_stop_statements(p_resource, v_statements, 1000 * GREATEST(v_left, 1), p_ended);
                END IF;
                COMMIT AND NO CHAIN NO RELEASE;
            ELSE
                ROLLBACK AND NO CHAIN NO RELEASE;
            END IF;
        END;
    UNTIL NOT v_blocked OR v_left < 0 END REPEAT;
    IF v_blocked THEN
        SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1205, MESSAGE_TEXT = 'Lock wait timeout exceeded';
    END IF;
    SET @@session.innodb_lock_wait_timeout = v_timeout;
END
//

-- Like fencing_guard_advance, and terminates the sessions of the earlier holders. The reply also lists the terminated
-- sessions.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_advance_2(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lock_seconds INT, p_grace_millis INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_token BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE v_ended MEDIUMTEXT CHARACTER SET ascii DEFAULT '';
    CALL fencing_guard_change(p_resource, p_token, p_holder, p_lock_seconds, p_grace_millis, v_token, v_holder, v_ended);
    IF v_token > p_token OR (v_token = p_token AND v_holder <> p_holder) THEN
        CALL fencing_guard_refuse(v_token);
    END IF;
    SELECT 'committed' AS outcome, CONCAT(',', v_ended) AS ended;
END
//

-- Like fencing_guard_fence_off, and terminates the sessions of the rejected holders. The reply also lists the
-- terminated sessions.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_fence_off_2(
    p_resource VARBINARY(1536), p_up_to BIGINT, p_lock_seconds INT, p_grace_millis INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_token BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE v_ended MEDIUMTEXT CHARACTER SET ascii DEFAULT '';
    CALL fencing_guard_change(p_resource, p_up_to, NULL, p_lock_seconds, p_grace_millis, v_token, v_holder, v_ended);
    SELECT IF(v_token IS NULL, 'missing', 'committed') AS outcome, CONCAT(',', v_ended) AS ended;
END
//

-- Raises or creates a fence in a transaction of its own, if no session has entered. Otherwise it changes nothing, and
-- the advance is still due. A wait for the fence counts as the first round of fencing_guard_change: it lasts a second,
-- looks for a paused holder, and shortens p_lock_seconds.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_quick_change(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), INOUT p_lock_seconds INT, INOUT p_is_due BOOLEAN)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    -- as in fencing_guard_name_entries
    DECLARE v_names VARBINARY(64)
        DEFAULT CONCAT('fencing_guard ', LEFT(SHA2(CONCAT(HEX(DATABASE()), ' ', HEX(p_resource)), 256), 40), ' ');
    DECLARE v_session, v_rows BIGINT UNSIGNED;
    DECLARE EXIT HANDLER FOR 1568 RESIGNAL;
    DECLARE EXIT HANDLER FOR 1205 BEGIN
        ROLLBACK AND NO CHAIN NO RELEASE;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
        SET p_lock_seconds = LEAST(v_timeout, p_lock_seconds) - 1;
        CALL fencing_guard_evict(p_resource, p_token - 1);
    END;
    DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        ROLLBACK AND NO CHAIN NO RELEASE;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
        RESIGNAL;
    END;
    -- fails inside a transaction, before anything has happened
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE;
    START TRANSACTION;
    SET @@session.innodb_lock_wait_timeout = 1;
    attempt: BEGIN
        -- another advance has just created the fence
        DECLARE EXIT HANDLER FOR 1062 BEGIN END;
        CALL fencing_guard_quick_find(v_names, v_session);
        IF v_session IS NOT NULL THEN
            LEAVE attempt;
        END IF;
        UPDATE fencing_guard FORCE INDEX (PRIMARY)
        SET token = p_token, holder = p_holder, advanced_at = UTC_TIMESTAMP(6)
        WHERE resource = p_resource AND token < p_token;
        IF ROW_COUNT() < 1 THEN
            SELECT COUNT(*) INTO v_rows FROM fencing_guard FORCE INDEX (PRIMARY) WHERE resource = p_resource;
            IF v_rows > 0 THEN
                LEAVE attempt;
            END IF;
            -- a new fence must be above the floor, and the shared lock keeps the floor from rising until the commit
            SELECT COUNT(*) INTO v_rows FROM fencing_guard FORCE INDEX (PRIMARY)
            WHERE resource = '' AND token < p_token LOCK IN SHARE MODE;
            IF v_rows = 0 THEN
                LEAVE attempt;
            END IF;
            INSERT INTO fencing_guard (resource, token, holder, advanced_at)
            VALUES (p_resource, p_token, p_holder, UTC_TIMESTAMP(6));
        END IF;
        -- A statement that commits by itself can have passed its check since the first search. No further one can now.
        CALL fencing_guard_quick_find(CONCAT(v_names, 's'), v_session);
        IF v_session IS NULL THEN
            COMMIT AND NO CHAIN NO RELEASE;
            SET p_is_due = FALSE;
        END IF;
    END attempt;
    IF p_is_due THEN
        ROLLBACK AND NO CHAIN NO RELEASE;
    END IF;
    SET @@session.innodb_lock_wait_timeout = v_timeout;
END
//

-- Has the effect and the reply of fencing_guard_advance_2.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_quick_advance(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lock_seconds INT, p_grace_millis INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_is_due BOOLEAN DEFAULT TRUE;
    CALL fencing_guard_quick_change(p_resource, p_token, p_holder, p_lock_seconds, v_is_due);
    IF v_is_due THEN
        CALL fencing_guard_advance_2(p_resource, p_token, p_holder, p_lock_seconds, p_grace_millis);
    ELSE
        SELECT 'committed' AS outcome, ',' AS ended;
    END IF;
END
//

-- Raises all fences and the floor to a token that was never granted. Operators should use fencing_guard_raise_2.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_raise(p_token BIGINT)
SQL SECURITY INVOKER
BEGIN
    CALL fencing_guard_raise_floor(p_token);
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        UPDATE fencing_guard SET token = p_token, holder = '', advanced_at = UTC_TIMESTAMP(6) WHERE token < p_token
        LIMIT 9223372036854775807; -- for sql_safe_updates
        COMMIT AND NO CHAIN NO RELEASE;
    END;
END
//

-- Deletes the fences that were not advanced within the age, and leaves their highest token as the floor. An old row
-- stays unless a younger row has a higher token, because as the floor its token could block all new resources.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_clean(p_age_seconds BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_limit DATETIME(6) DEFAULT UTC_TIMESTAMP(6) - INTERVAL p_age_seconds SECOND;
    DECLARE v_young, v_floor, v_deleted BIGINT;
    -- without auto-commit, these reads would leave a transaction open
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    START TRANSACTION;
    SELECT MAX(token) INTO v_young FROM fencing_guard WHERE resource <> '' AND advanced_at >= v_limit;
    SELECT COALESCE(MAX(token), 0) INTO v_floor FROM fencing_guard
    WHERE resource <> '' AND advanced_at < v_limit AND token < v_young;
    COMMIT AND NO CHAIN NO RELEASE;
    CALL fencing_guard_raise_floor(v_floor);
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        DELETE FROM fencing_guard WHERE resource <> '' AND advanced_at < v_limit AND token <= v_floor
        LIMIT 9223372036854775807; -- for sql_safe_updates
        SET v_deleted = ROW_COUNT();
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    SELECT v_deleted AS deleted;
END
//
