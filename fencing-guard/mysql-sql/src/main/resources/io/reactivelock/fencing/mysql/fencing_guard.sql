-- The tables and procedures of the fencing guard, for MySQL 8.0 and MariaDB 10.11 and newer. Repeatable: it changes no
-- row, and replaces no procedure. A changed procedure therefore needs a new name.
--
-- There are no functions and no triggers, because a server with a binary log forbids them to an ordinary user.
--
-- A procedure keeps the sql_mode of its creation, so the script sets one and restores that of the session. Liquibase
-- does not know DELIMITER: with stripComments, it takes the lines between the hash signs for a comment.
# /*
DELIMITER //
# */
SET @reactive_lock_mode = @@session.sql_mode, @@session.sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'
//

-- One row per resource, with the highest token and its holder. The row with the empty name is the floor: a new resource
-- must start above it. Each check writes the last three columns. Times are in UTC.
CREATE TABLE IF NOT EXISTS fencing_guard (
    resource      VARBINARY(1536) NOT NULL PRIMARY KEY,
    token         BIGINT          NOT NULL,
    holder        BINARY(16)      NOT NULL,
    advanced_at   DATETIME(6)     NOT NULL,
    check_id      BIGINT UNSIGNED,
    check_session BIGINT UNSIGNED,
    check_until   DATETIME(6)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC
//

-- The ids of completed operations, with the token of the holder if there was one. Old rows may be deleted.
CREATE TABLE IF NOT EXISTS fencing_guard_operation (
    resource  VARBINARY(1536) NOT NULL,
    operation VARBINARY(1536) NOT NULL,
    token     BIGINT,
    done_at   DATETIME(6)     NOT NULL,
    result    TEXT CHARACTER SET utf8mb4,
    PRIMARY KEY (resource, operation),
    KEY fencing_guard_operation_age (done_at)
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC
//

-- Rejects a token. Clients of all versions parse this message, so it must not change.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_refuse(p_highest BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_message VARCHAR(128) DEFAULT CONCAT('the token is stale, the highest is ', p_highest);
    IF p_highest IS NULL THEN
        SIGNAL SQLSTATE 'FG002' SET MYSQL_ERRNO = 31102,
            MESSAGE_TEXT = 'the resource has no fence row: advance before the first check';
    END IF;
    SIGNAL SQLSTATE 'FG001' SET MYSQL_ERRNO = 31101, MESSAGE_TEXT = v_message;
END
//

-- Accepts the holder of the highest token, or a higher token, and locks the fence until the end of the transaction. It
-- writes the row, because a cluster compares the writes of its nodes, but not their locks.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_pass(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lease_millis BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_highest BIGINT;
    UPDATE fencing_guard
    SET advanced_at = IF(token < p_token, UTC_TIMESTAMP(6), advanced_at), token = p_token, holder = p_holder,
        check_id = COALESCE(CAST(@fencing_guard_check AS UNSIGNED), UUID_SHORT()), check_session = CONNECTION_ID(),
        check_until = UTC_TIMESTAMP(6) + INTERVAL p_lease_millis * 1000 MICROSECOND
    WHERE resource = p_resource AND (token < p_token OR (token = p_token AND holder = p_holder));
    IF ROW_COUNT() < 1 THEN
        SELECT MAX(token) INTO v_highest FROM fencing_guard WHERE resource = p_resource FOR UPDATE;
        CALL fencing_guard_refuse(v_highest);
    END IF;
END
//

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

-- Like fencing_guard_begin, but without a fence. A restart replaces the transaction of an earlier call. An operation
-- waits p_wait_seconds for a running attempt. The reply also tells whether the work has exactly the lock timeout.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_open(
    p_restart INT, p_level VARBINARY(16), p_lock_seconds INT, p_idle_seconds INT, p_resource VARBINARY(1536),
    p_operation VARBINARY(1536), p_wait_seconds INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_first INT DEFAULT 1;
    DECLARE v_timeout BIGINT DEFAULT LEAST(CAST(@@session.innodb_lock_wait_timeout AS SIGNED), p_lock_seconds);
    IF p_restart THEN
        ROLLBACK AND NO CHAIN NO RELEASE;
    ELSE
        BEGIN
            DECLARE EXIT HANDLER FOR 1305 BEGIN END;
            SAVEPOINT fencing_guard_probe;
            RELEASE SAVEPOINT fencing_guard_probe;
            SIGNAL SQLSTATE '25001' SET MYSQL_ERRNO = 1568, MESSAGE_TEXT = 'a transaction is already open';
        END;
        SET @fencing_guard_idle = @@session.wait_timeout, @fencing_guard_wait = @@session.innodb_lock_wait_timeout,
            @@session.autocommit = 0,
            @@session.wait_timeout = LEAST(CAST(@@session.wait_timeout AS SIGNED), p_idle_seconds);
    END IF;
    IF p_level = 'READ_COMMITTED' THEN
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    ELSEIF p_level = 'SERIALIZABLE' THEN
        SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
    ELSEIF p_level = 'REPEATABLE_READ' THEN
        SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;
    ELSEIF p_level = 'READ_UNCOMMITTED' THEN
        SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;
    END IF;
    START TRANSACTION;
    IF LENGTH(p_operation) > 0 THEN
        BEGIN
            DECLARE EXIT HANDLER FOR 1062 SET v_first = 0;
            SET @@session.innodb_lock_wait_timeout = p_wait_seconds;
            INSERT INTO fencing_guard_operation (resource, operation, done_at)
            VALUES (p_resource, p_operation, UTC_TIMESTAMP(6));
        END;
    END IF;
    SET @@session.innodb_lock_wait_timeout = v_timeout;
    SAVEPOINT fencing_guard;
    SELECT CONCAT_WS(' ', v_first, CONNECTION_ID(), UUID_SHORT() >> 24, @@port, @@hostname) AS begun,
        IF(v_timeout = p_lock_seconds, 'exact', 'shorter') AS timeout;
END
//

-- Commits the transaction that one of these procedures began, and no other: a savepoint ends with its transaction.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_commit()
SQL SECURITY INVOKER
BEGIN
    RELEASE SAVEPOINT fencing_guard;
    COMMIT AND NO CHAIN NO RELEASE;
    SET @@session.autocommit = 1, @@session.wait_timeout = @fencing_guard_idle,
        @@session.innodb_lock_wait_timeout = @fencing_guard_wait,
        @fencing_guard_idle = NULL, @fencing_guard_wait = NULL, @fencing_guard_check = NULL;
    SELECT 'committed' AS outcome;
END
//

-- Ends the session of a holder that is idle in its transaction after the end of its lease. Only an uncommitted check
-- counts, so its session still exists and locks the fence. A user may only see and end the sessions of the same user.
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

-- Begins a transaction that raises the floor. It waits for running first advances, so later statements see their rows.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_raise_floor(p_token BIGINT)
SQL SECURITY INVOKER
BEGIN
    IF p_token IS NULL OR p_token > 4611686018427387904 THEN
        SIGNAL SQLSTATE 'FG008' SET MYSQL_ERRNO = 31108, MESSAGE_TEXT = 'token must be at most 4611686018427387904';
    END IF;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    START TRANSACTION;
    INSERT INTO fencing_guard (resource, token, holder, advanced_at) VALUES ('', p_token, '', UTC_TIMESTAMP(6))
    ON DUPLICATE KEY UPDATE token = GREATEST(token, p_token);
END
//

-- Raises all fences and the floor to a token that was never granted. An operator calls it after restoring a backup.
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

SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
