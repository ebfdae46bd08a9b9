-- Creates the tables and procedures of permits. Run it after reactive_lock.sql, which explains the conventions.
--
-- called by       routines (reactive_lock_...)
-- --------------  -----------------------------------------------------------------------------------------------------
-- this release    permit_acquire_3, permit_release_1, permit_clean_1
-- other routines  permit_expire_1, permit_hand_off_1
# /*
DELIMITER //
# */
SET @reactive_lock_mode = @@session.sql_mode, @@session.sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'
//

-- One row per name that has been used for permits. A procedure locks this row before it changes the name's permits.
CREATE TABLE IF NOT EXISTS reactive_lock_limit (
    name     VARBINARY(512) NOT NULL PRIMARY KEY,
    permits  INT        NOT NULL,           -- the limit, fixed while the name has holders or waiters
    token    BIGINT     NOT NULL DEFAULT 0, -- the last token
    released BINARY(16) NULL                -- the last holder that released, to answer a repeated release
) ENGINE = InnoDB
//

-- The holders and waiters of permits. A renewal does not lock the limit, so permits count as taken until their row is
-- deleted, even if it looks expired.
CREATE TABLE IF NOT EXISTS reactive_lock_permit (
    name         VARBINARY(512) NOT NULL,
    holder       BINARY(16) NOT NULL,
    client       BINARY(16) NOT NULL,
    permits      INT        NOT NULL,
    token        BIGINT     NULL,               -- null for a waiter
    ends         BIGINT     NOT NULL,           -- the end of the lease, or a waiter's deadline for the next check
    handed_until BIGINT     NOT NULL DEFAULT 0, -- equals ends until the holder claims its hand-off
    place        BIGINT     NOT NULL DEFAULT 0,
    claim        BIGINT     NOT NULL DEFAULT 0, -- the time to claim a hand-off, in ms
    above        BIGINT     NOT NULL DEFAULT 0,
    PRIMARY KEY (name, holder)
) ENGINE = InnoDB
//

-- Deletes expired leases and waiters. Also removes the waiters of each client that has missed a hand-off, because they
-- would each delay the queue by a claim time. A live client enqueues them again. The client p_alive is the caller.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_permit_expire_1(
    p_name VARBINARY(512), p_alive BINARY(16), p_now BIGINT, INOUT p_bells MEDIUMBLOB)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_silent VARBINARY(16) DEFAULT '';
    passing: LOOP
        SELECT MIN(client) INTO v_silent FROM reactive_lock_permit
        WHERE name = p_name AND ends <= p_now AND ends = handed_until AND client > v_silent
            AND NOT (client <=> p_alive);
        IF v_silent IS NULL THEN
            LEAVE passing;
        END IF;
        INSERT INTO reactive_lock_signal (client, kind, holder, sent)
        SELECT client, 'turn', holder, p_now FROM reactive_lock_permit
        WHERE name = p_name AND client = v_silent AND token IS NULL ORDER BY place;
        DELETE FROM reactive_lock_permit WHERE name = p_name AND client = v_silent AND token IS NULL;
        SET p_bells = CONCAT(p_bells, v_silent);
    END LOOP;
    DELETE FROM reactive_lock_permit WHERE name = p_name AND ends <= p_now;
END
//

-- Hands free permits to the waiters in order, each for its claim time, and updates p_token, the last token. The caller
-- has locked the limit. It stores p_token, and rings p_bells after its commit. p_asking gets no signal.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_permit_hand_off_1(
    p_name VARBINARY(512), p_limit INT, p_asking BINARY(16), p_alive BINARY(16), p_now BIGINT, INOUT p_token BIGINT,
    INOUT p_bells MEDIUMBLOB)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_holder, v_client BINARY(16);
    DECLARE v_free, v_permits, v_claim, v_above, v_first_end BIGINT;
    DECLARE v_done INT DEFAULT 0;
    DECLARE waiters CURSOR FOR SELECT holder, client, permits, claim, above FROM reactive_lock_permit
        WHERE name = p_name AND token IS NULL ORDER BY place LIMIT v_free;
    DECLARE CONTINUE HANDLER FOR NOT FOUND SET v_done = 1;
    -- A read comes first, because a DELETE waits for each row that a renewal has locked.
    SELECT MIN(ends) INTO v_first_end FROM reactive_lock_permit WHERE name = p_name;
    IF v_first_end <= p_now THEN
        CALL reactive_lock_permit_expire_1(p_name, p_alive, p_now, p_bells);
    END IF;
    SELECT GREATEST(0, p_limit - COALESCE(SUM(permits), 0)) INTO v_free
    FROM reactive_lock_permit WHERE name = p_name AND token IS NOT NULL;
    OPEN waiters;
    serving: LOOP
        FETCH waiters INTO v_holder, v_client, v_permits, v_claim, v_above;
        -- After the last token, each waiter gets its error at its next check.
        IF v_done OR v_permits > v_free OR p_token = 9223372036854775807 THEN
            LEAVE serving;
        END IF;
        SET p_token = GREATEST(p_token, v_above, p_now - 1) + 1, v_free = v_free - v_permits;
        UPDATE reactive_lock_permit
        SET token = p_token, ends = p_now + 1000 * v_claim, handed_until = p_now + 1000 * v_claim
        WHERE name = p_name AND holder = v_holder;
        IF ROW_COUNT() = 1 AND NOT (v_holder <=> p_asking) THEN
            INSERT INTO reactive_lock_signal (client, kind, holder, sent, token, claim)
            VALUES (v_client, 'hand-off', v_holder, p_now, p_token, v_claim);
            IF LOCATE(v_client, p_bells) = 0 THEN
                SET p_bells = CONCAT(p_bells, v_client);
            END IF;
        END IF;
    END LOOP;
    CLOSE waiters;
END
//

-- Makes one attempt to acquire permits. Returns the same row as reactive_lock_acquire_2.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_permit_acquire_3(
    p_name VARBINARY(512), p_holder BINARY(16), p_lease BIGINT, p_check BIGINT, p_client BINARY(16), p_claim BIGINT,
    p_above BIGINT, p_permits INT, p_limit INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_limit, v_last, v_now, v_token, v_taken, v_waiting, v_first_end, v_first_free, v_place BIGINT;
    DECLARE v_check, v_handed, v_locked_until BIGINT DEFAULT 0;
    DECLARE v_message VARCHAR(128);
    DECLARE v_bells MEDIUMBLOB DEFAULT '';
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        locking: LOOP
            SELECT permits, token INTO v_limit, v_last FROM reactive_lock_limit WHERE name = p_name FOR UPDATE;
            IF v_limit IS NOT NULL THEN
                LEAVE locking;
            END IF;
            INSERT INTO reactive_lock_limit (name, permits) VALUES (p_name, p_limit)
            ON DUPLICATE KEY UPDATE token = token;
        END LOOP;
        SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)); -- after the wait for the row
        looking: LOOP
            SELECT COALESCE(SUM(IF(token IS NULL, 0, permits)), 0), COUNT(*) - COUNT(token), MIN(ends),
                MIN(IF(token IS NULL, NULL, ends)), MAX(IF(holder = p_holder, token, NULL)),
                COALESCE(MAX(IF(holder = p_holder, place, NULL)), MAX(place) + 1)
            INTO v_taken, v_waiting, v_first_end, v_first_free, v_token, v_place
            FROM reactive_lock_permit WHERE name = p_name;
            -- Waiters beside free permits may be overdue for a hand-off: a cleanup has deleted holders, or a release
            -- on another node of a cluster has missed the waiter.
            IF v_handed OR v_first_end IS NULL OR (v_first_end > v_now AND (v_waiting = 0 OR v_taken >= v_limit)) THEN
                LEAVE looking;
            END IF;
            CALL reactive_lock_permit_hand_off_1(p_name, v_limit, p_holder, p_client, v_now, v_last, v_bells);
            UPDATE reactive_lock_limit SET token = v_last WHERE name = p_name;
            SET v_handed = 1;
        END LOOP;
        SELECT MAX(held_until) INTO v_locked_until FROM reactive_lock WHERE name = p_name LOCK IN SHARE MODE;
        IF v_token IS NOT NULL THEN
            UPDATE reactive_lock_permit SET ends = v_now + 1000 * p_lease, handed_until = 0, client = p_client
            WHERE name = p_name AND holder = p_holder;
        ELSEIF v_locked_until > v_now - 3600000000 THEN
            SIGNAL SQLSTATE '45000'
                SET MYSQL_ERRNO = 31005, MESSAGE_TEXT = 'a lock with this name was held within the last hour';
        ELSEIF v_first_end IS NOT NULL AND v_limit <> p_limit THEN
            SET v_message = CONCAT('permits are in use with limit ', v_limit, ', but the request has limit ', p_limit);
            SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31004, MESSAGE_TEXT = v_message;
        ELSEIF GREATEST(v_last, p_above) = 9223372036854775807 THEN
            SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31002, MESSAGE_TEXT = 'no tokens left';
        ELSEIF v_waiting = 0 AND v_taken + p_permits <= p_limit THEN
            SET v_token = GREATEST(v_last, p_above, v_now - 1) + 1;
            INSERT INTO reactive_lock_permit (name, holder, client, permits, token, ends)
            VALUES (p_name, p_holder, p_client, p_permits, v_token, v_now + 1000 * p_lease);
            UPDATE reactive_lock_limit SET permits = p_limit, token = v_token, released = NULLIF(released, p_holder)
            WHERE name = p_name;
        ELSEIF p_check > 0 THEN
            -- A waiter eight places further back checks half as often. Each other client counts as one place, because
            -- it may have died with many waiters.
            SELECT p_check * (8 + COUNT(DISTINCT IF(client = p_client, holder, client))) DIV 8 INTO v_check
            FROM reactive_lock_permit WHERE name = p_name AND token IS NULL AND place < v_place;
            INSERT INTO reactive_lock_permit (name, holder, client, permits, ends, place, claim, above)
            VALUES (p_name, p_holder, p_client, p_permits, v_now + 3000 * v_check, v_place, p_claim, p_above)
            ON DUPLICATE KEY UPDATE client = p_client, ends = v_now + 3000 * v_check, claim = p_claim, above = p_above;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    IF LENGTH(v_bells) > 0 THEN
        CALL reactive_lock_ring_1(v_bells);
    END IF;
    IF v_token IS NOT NULL THEN
        SELECT v_token, 1 AS tokens, 0 AS contended, v_now;
    ELSE
        SELECT 0 AS token, GREATEST(1, (COALESCE(v_first_free, 0) - v_now + 999) DIV 1000) AS remaining, v_check, v_now;
    END IF;
END
//

-- Removes the permits or the place in the queue of p_holder, and hands off the freed permits. With p_token > 0, removes
-- only the grant with this token. Returns whether the lease was running, which stays the same for a repeated release.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_permit_release_1(
    p_name VARBINARY(512), p_holder BINARY(16), p_token BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_limit, v_last, v_now, v_token, v_ends BIGINT;
    DECLARE v_held, v_waiters INT DEFAULT 0;
    DECLARE v_bells MEDIUMBLOB DEFAULT '';
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        SELECT permits, token, released <=> p_holder INTO v_limit, v_last, v_held
        FROM reactive_lock_limit WHERE name = p_name FOR UPDATE;
        SELECT token, ends INTO v_token, v_ends FROM reactive_lock_permit
        WHERE name = p_name AND holder = p_holder FOR UPDATE;
        IF v_ends IS NOT NULL AND p_token IN (0, v_token) THEN
            SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6));
            SET v_held = v_token IS NOT NULL AND v_ends > v_now;
            DELETE FROM reactive_lock_permit WHERE name = p_name AND holder = p_holder;
            SELECT EXISTS (SELECT 1 FROM reactive_lock_permit WHERE name = p_name AND token IS NULL) INTO v_waiters;
            IF v_waiters AND v_limit IS NOT NULL THEN
                CALL reactive_lock_permit_hand_off_1(p_name, v_limit, NULL, NULL, v_now, v_last, v_bells);
            END IF;
            UPDATE reactive_lock_limit SET token = v_last, released = IF(v_held, p_holder, released)
            WHERE name = p_name;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    IF LENGTH(v_bells) > 0 THEN
        CALL reactive_lock_ring_1(v_bells);
    END IF;
    SELECT v_held;
END
//

-- Deletes up to p_limit holders and waiters that expired p_age ms ago, and as many unused limits. The first grant of
-- an unused name raises its token, so the condition on the token protects a limit that has just come into use.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_permit_clean_1(p_age BIGINT, p_limit INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_before BIGINT DEFAULT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) - 1000 * p_age;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        DELETE FROM reactive_lock_permit WHERE ends < v_before LIMIT p_limit;
        COMMIT AND NO CHAIN NO RELEASE;
        CALL reactive_lock_begin_1();
        DELETE FROM reactive_lock_limit WHERE token < v_before AND NOT EXISTS (
            SELECT 1 FROM reactive_lock_permit WHERE reactive_lock_permit.name = reactive_lock_limit.name)
        LIMIT p_limit;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
END
//

SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
