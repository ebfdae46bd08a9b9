
-- GUARD TRANSACTIONS
-- The procedures behind the guard's write, lockAndWrite and check. They check their own tokens at the start, and keep
-- those fence rows locked until the transaction ends. They check other leases as an application transaction does.

-- Checks a token and locks the fence, like fencing_guard_pass_v1. A higher token that was never advanced raises the fence
-- here, so the running statements of earlier holders are terminated too.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_stop_and_pass_v1(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lease_millis BIGINT,
    INOUT p_ended MEDIUMTEXT CHARACTER SET ascii)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_found BIGINT;
    UPDATE fencing_guard FORCE INDEX (PRIMARY)
    SET check_id = COALESCE(CAST(@fencing_guard_check AS UNSIGNED), UUID_SHORT()), check_session = CONNECTION_ID(),
        check_until = UTC_TIMESTAMP(6) + INTERVAL p_lease_millis * 1000 MICROSECOND
    WHERE resource = p_resource AND token = p_token AND holder = p_holder;
    IF ROW_COUNT() < 1 THEN
        CALL fencing_guard_require_primary_v1();
        SELECT MAX(token) INTO v_found FROM fencing_guard FORCE INDEX (PRIMARY) WHERE resource = p_resource FOR UPDATE;
        CALL fencing_guard_pass_v1(p_resource, p_token, p_holder, p_lease_millis);
        IF v_found < p_token THEN
            CALL fencing_guard_stop_statements_v1(p_resource, @@session.innodb_lock_wait_timeout, p_ended);
        END IF;
    END IF;
END
//

-- Checks a token in the caller's transaction, and leaves no setting behind. An error replaces that transaction with a
-- read-only one, so that a caller who ignores the error cannot write. If another branch under the same lease has begun
-- a write, a nested lock call first sets @fencing_guard_turn, because its snapshot must also show that branch's
-- commits, which have the same token.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_check_v1(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_lease_millis BIGINT, p_lock_seconds INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    DECLARE v_token, v_seen_token BIGINT;
    DECLARE v_until, v_seen_until DATETIME(6);
    DECLARE v_ended MEDIUMTEXT CHARACTER SET ascii DEFAULT '';
    DECLARE v_is_turn BOOLEAN DEFAULT @fencing_guard_turn IS NOT NULL;
    IF v_is_turn THEN
        SET @fencing_guard_turn = NULL;
    END IF;
    CALL fencing_guard_require_transaction_v1();
    IF VERSION() NOT LIKE '%MariaDB%' THEN
        -- MySQL detaches a prepared XA transaction from its session, which then serves other work. The check of such a
        -- transaction gets a deadline in 100 years, so that no release ends that session. The probe always fails: for
        -- its unknown id inside an XA transaction, and for the state outside.
        BEGIN
            DECLARE EXIT HANDLER FOR 1397 SET p_lease_millis = 3155760000000;
            DECLARE EXIT HANDLER FOR 1399 BEGIN END;
            XA END 'fencing_guard_probe';
        END;
    END IF;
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
        CALL fencing_guard_stop_and_pass_v1(p_resource, p_token, p_holder, p_lease_millis, v_ended);
        -- A statement that was stopped just now can have committed since the snapshot.
        IF NOT (v_seen_token <=> v_token) OR ((p_token > v_token OR v_is_turn) AND NOT (v_seen_until <=> v_until))
            OR LENGTH(v_ended) > 0 THEN
            SIGNAL SQLSTATE 'FG004' SET MYSQL_ERRNO = 31104,
                MESSAGE_TEXT = 'the snapshot of the transaction can lack writes of an earlier holder; begin again';
        END IF;
        SET @@session.innodb_lock_wait_timeout = v_timeout;
    END;
END
//

-- Calls fencing_guard_check_v1 for each lease of a list, and adds the position of a stale or blocked one to its error.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_check_all_v1(
    p_leases MEDIUMTEXT CHARACTER SET ascii, p_lease_millis BIGINT, p_lock_seconds INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_resource VARBINARY(1536);
    DECLARE v_token BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE v_role, v_place INT DEFAULT 0;
    DECLARE v_message VARCHAR(128);
    DECLARE EXIT HANDLER FOR SQLSTATE 'FG001', 1205 BEGIN
        GET DIAGNOSTICS CONDITION 1 v_message = MESSAGE_TEXT;
        SET v_message = CONCAT('lease ', v_place, ': ', v_message);
        RESIGNAL SET MESSAGE_TEXT = v_message;
    END;
    WHILE LENGTH(p_leases) > 0 DO
        CALL fencing_guard_next_lease_v1(p_leases, v_resource, v_token, v_holder, v_role);
        SET v_place = v_place + 1, @fencing_guard_turn = IF(v_role = 8, 1, NULL);
        CALL fencing_guard_check_v1(v_resource, v_token, v_holder, p_lease_millis, p_lock_seconds);
    END WHILE;
END
//

-- Checks shared leases in the caller's transaction. An error has the same effect as in fencing_guard_check_v1.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_check_shared_v1(
    p_leases MEDIUMTEXT CHARACTER SET ascii, p_lock_seconds INT, p_in_cluster BOOLEAN)
SQL SECURITY INVOKER
BEGIN
    CALL fencing_guard_require_transaction_v1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
            ROLLBACK AND NO CHAIN NO RELEASE;
            START TRANSACTION READ ONLY;
            RESIGNAL;
        END;
        CALL fencing_guard_hold_v1(p_leases, 'own', p_lock_seconds, p_in_cluster);
    END;
END
//

-- Locks the fences of the leases with the roles 4 to 6, in the order of the list, or rejects a token. It takes no snapshot.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_lock_all_v1(
    p_leases MEDIUMTEXT CHARACTER SET ascii, p_lease_millis BIGINT, INOUT p_ended MEDIUMTEXT CHARACTER SET ascii)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_resource VARBINARY(1536);
    DECLARE v_token, v_found BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE v_role, v_place INT DEFAULT 0;
    DECLARE EXIT HANDLER FOR 1205 BEGIN
        DECLARE v_message VARCHAR(128) DEFAULT CONCAT('lease ', v_place, ': Lock wait timeout exceeded');
        RESIGNAL SET MESSAGE_TEXT = v_message;
    END;
    WHILE LENGTH(p_leases) > 0 DO
        CALL fencing_guard_next_lease_v1(p_leases, v_resource, v_token, v_holder, v_role);
        SET v_place = v_place + 1;
        IF v_role >= 4 THEN
            UPDATE fencing_guard FORCE INDEX (PRIMARY)
            SET check_id = CAST(@fencing_guard_check AS UNSIGNED), check_session = CONNECTION_ID(),
                check_until = UTC_TIMESTAMP(6) + INTERVAL p_lease_millis * 1000 MICROSECOND
            WHERE resource = v_resource AND token = v_token AND holder = v_holder;
            IF ROW_COUNT() < 1 THEN
                CALL fencing_guard_require_primary_v1();
                SELECT MAX(token) INTO v_found FROM fencing_guard FORCE INDEX (PRIMARY)
                WHERE resource = v_resource FOR UPDATE;
                IF v_role <> 6 OR v_found >= v_token THEN
                    CALL fencing_guard_refuse_lease_v1(v_place, v_token, v_found);
                END IF;
                CALL fencing_guard_stop_and_pass_v1(v_resource, v_token, v_holder, p_lease_millis, p_ended);
            END IF;
        END IF;
    END WHILE;
END
//

-- Advances the leases that are due, begins a guard transaction, checks its leases, and records the operation of
-- p_resource unless that is empty. If p_leases is empty, the only lease is p_resource, and p_role is one of 4 to 6.
-- After entering a lease, the session needs fencing_guard_check_and_commit_v1 or fencing_guard_leave_v1.
-- It turns auto-commit off, so that statements after an unexpected end of the transaction are not committed. After an
-- error other than 1568, the client rolls back and resets the session. The reply's first column is 1 if the work must
-- run or else 0, followed by the session's address for KILL. The second lists the terminated sessions. Without
-- p_replies, the reply has a row only if that list is not empty.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_begin_v1(
    p_resource VARBINARY(1536), p_token BIGINT, p_holder BINARY(16), p_role INT, p_leases MEDIUMTEXT CHARACTER SET ascii,
    p_lease_millis BIGINT, p_lock_seconds INT, p_idle_seconds INT, p_grace_millis INT, p_operation VARBINARY(1536),
    p_replies BOOLEAN)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_timeout BIGINT DEFAULT @@session.innodb_lock_wait_timeout;
    DECLARE v_left INT DEFAULT LEAST(v_timeout, p_lock_seconds);
    DECLARE v_first INT DEFAULT 1;
    DECLARE v_is_done BOOLEAN;
    DECLARE v_ended MEDIUMTEXT CHARACTER SET ascii DEFAULT '';
    BEGIN
        DECLARE EXIT HANDLER FOR 1305 BEGIN END;
        SAVEPOINT fencing_guard_probe;
        RELEASE SAVEPOINT fencing_guard_probe;
        SIGNAL SQLSTATE '25001' SET MYSQL_ERRNO = 1568, MESSAGE_TEXT = 'a transaction is already open';
    END;
    SET @fencing_guard_idle = @@session.wait_timeout, @fencing_guard_wait = v_timeout;
    IF LENGTH(p_leases) > 0 THEN
        IF INSTR(p_leases, ':1,') OR INSTR(p_leases, ':5,') THEN
            CALL fencing_guard_advance_all_v1(p_leases, p_lock_seconds, p_grace_millis, v_ended);
        END IF;
        IF INSTR(p_leases, ':0,') OR INSTR(p_leases, ':1,') THEN
            CALL fencing_guard_enter_v1(p_leases, 'compare');
        END IF;
    ELSEIF p_role = 5 THEN
        SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE;
        START TRANSACTION;
        SET @@session.innodb_lock_wait_timeout = 1;
        CALL fencing_guard_try_advance_v1(p_resource, p_token, p_holder, v_left, p_grace_millis, v_is_done);
        COMMIT AND NO CHAIN NO RELEASE;
        IF NOT v_is_done THEN
            SET @@session.innodb_lock_wait_timeout = v_timeout;
            CALL fencing_guard_advance_all_v1(
                CONCAT(HEX(p_resource), ':', p_token, ':', HEX(p_holder), ':5,'), v_left, p_grace_millis, v_ended);
        END IF;
    END IF;
    SET @fencing_guard_check = UUID_SHORT(), @@session.autocommit = 0,
        @@session.wait_timeout = LEAST(CAST(@@session.wait_timeout AS SIGNED), p_idle_seconds),
        @@session.innodb_lock_wait_timeout = LEAST(v_timeout, p_lock_seconds);
    IF LENGTH(p_leases) > 0 THEN
        CALL fencing_guard_lock_all_v1(p_leases, p_lease_millis, v_ended);
    ELSE
        -- The check columns let the next holder, of any release, terminate this session if it pauses.
        UPDATE fencing_guard FORCE INDEX (PRIMARY)
        SET check_id = CAST(@fencing_guard_check AS UNSIGNED), check_session = CONNECTION_ID(),
            check_until = UTC_TIMESTAMP(6) + INTERVAL p_lease_millis * 1000 MICROSECOND
        WHERE resource = p_resource AND token = p_token AND holder = p_holder;
        IF ROW_COUNT() < 1 THEN
            CALL fencing_guard_lock_all_v1(
                CONCAT(HEX(p_resource), ':', p_token, ':', HEX(p_holder), ':', p_role, ','), p_lease_millis, v_ended);
        END IF;
    END IF;
    IF LENGTH(p_operation) > 0 THEN
        BEGIN
            DECLARE EXIT HANDLER FOR 1062 SET v_first = 0;
            INSERT INTO fencing_guard_operation (resource, operation, token, done_at)
            VALUES (p_resource, p_operation, p_token, UTC_TIMESTAMP(6));
        END;
    END IF;
    SAVEPOINT fencing_guard;
    IF p_replies OR LENGTH(v_ended) > 0 THEN
        SELECT CONCAT_WS(' ', v_first, CONNECTION_ID(), UUID_SHORT() >> 24, @@port, @@hostname) AS begun,
            CONCAT(',', v_ended) AS ended;
    END IF;
END
//

-- Begins a guard transaction without a fence, and records the operation unless it is empty. With p_restart, it first
-- rolls back the transaction of an earlier call. An operation waits p_wait_seconds for a running attempt. It replies
-- like fencing_guard_begin_v1, except that the second column tells whether the lock timeout is exactly p_lock_seconds.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_open_v1(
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

-- Commits a guard transaction, and restores the session's settings. It fails if the work has ended that transaction,
-- because the savepoint has ended with it.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_commit_v1()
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

-- Checks the enclosing and shared leases of a guard transaction, and then has the effect and the reply of
-- fencing_guard_commit_v1. It also leaves.
CREATE PROCEDURE IF NOT EXISTS fencing_guard_check_and_commit_v1(
    p_leases MEDIUMTEXT CHARACTER SET ascii, p_lock_seconds INT, p_in_cluster BOOLEAN)
SQL SECURITY INVOKER
BEGIN
    RELEASE SAVEPOINT fencing_guard;
    CALL fencing_guard_hold_v1(p_leases, 'check', p_lock_seconds, p_in_cluster);
    COMMIT AND NO CHAIN NO RELEASE;
    CALL fencing_guard_leave_v1();
    SET @@session.autocommit = 1, @@session.wait_timeout = @fencing_guard_idle,
        @@session.innodb_lock_wait_timeout = @fencing_guard_wait, @fencing_guard_idle = NULL, @fencing_guard_wait = NULL;
    SELECT 'committed' AS outcome;
END
//
