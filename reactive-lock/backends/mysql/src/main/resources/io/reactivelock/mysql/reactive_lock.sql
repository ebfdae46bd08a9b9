-- Creates the tables and procedures of the locks, for MySQL 8.0.29 and MariaDB 10.11 or newer. The script is idempotent
-- and changes no lock. It needs CREATE and CREATE ROUTINE on the database.
--
-- called by       routines (reactive_lock_...)
-- --------------  -----------------------------------------------------------------------------------------------------
-- this release    acquire_2, release_1, listen_1, require_writable_1, clean_1
-- other routines  begin_1, ring_1, hand_off_1, require_no_permits_1
--
-- Neither server can replace a procedure atomically. A procedure therefore never changes: its successor gets the next
-- number. The script has no functions, because an ordinary user cannot create one while the binary log is on.
--
-- Times are microseconds since 1970 in UTC, so no time zone matters. Names are bytes, so no collation matters.
--
-- A procedure keeps the sql_mode of its creation, so the script sets one and restores that of the session. Liquibase
-- does not know DELIMITER: with stripComments, it takes the lines between the hash signs for a comment.
# /*
DELIMITER //
# */
SET @reactive_lock_mode = @@session.sql_mode, @@session.sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'
//

-- One row per lock name, held or free. A lock is held until held_until; a release sets that to the current time.
CREATE TABLE IF NOT EXISTS reactive_lock (
    name         VARBINARY(512) NOT NULL PRIMARY KEY,
    token        BIGINT     NOT NULL DEFAULT 0, -- the first token of the last grant
    tokens       INT        NOT NULL DEFAULT 1, -- the number of tokens in that grant
    holder       BINARY(16) NULL,
    held_until   BIGINT     NOT NULL DEFAULT 0,
    handed_until BIGINT     NOT NULL DEFAULT 0, -- equals held_until until the holder claims its hand-off
    released     BINARY(16) NULL,               -- the last holder that released, to answer a repeated release
    client       BINARY(16) NULL,               -- the address for signals to the holder
    queued       BIGINT     NOT NULL DEFAULT 0, -- the last place assigned to a waiter
    served       BIGINT     NOT NULL DEFAULT 0  -- all places up to this number have left the queue
) ENGINE = InnoDB
//

-- The waiters. A procedure locks the row in reactive_lock before it changes the waiters of that name.
CREATE TABLE IF NOT EXISTS reactive_lock_waiter (
    name        VARBINARY(512) NOT NULL,
    holder      BINARY(16) NOT NULL,
    place       BIGINT     NOT NULL,
    client      BINARY(16) NOT NULL,
    alive_until BIGINT     NOT NULL, -- the deadline for the next check
    claim       BIGINT     NOT NULL, -- the time to claim a hand-off, in ms
    above       BIGINT     NOT NULL,
    tokens      INT        NOT NULL,
    PRIMARY KEY (name, holder),
    KEY reactive_lock_waiter_place (name, place) -- not unique, because the search for a duplicate locks gaps
) ENGINE = InnoDB
//

-- The signals that a client has not confirmed yet. Only a hand-off uses the columns from token to claim.
CREATE TABLE IF NOT EXISTS reactive_lock_signal (
    client    BINARY(16)  NOT NULL,
    id        BIGINT      NOT NULL AUTO_INCREMENT,
    kind      VARCHAR(16) NOT NULL, -- hand-off, turn, contended or loss
    holder    BINARY(16)  NOT NULL,
    sent      BIGINT      NOT NULL,
    token     BIGINT      NOT NULL DEFAULT 0,
    tokens    INT         NOT NULL DEFAULT 1,
    contended INT         NOT NULL DEFAULT 0,
    claim     BIGINT      NOT NULL DEFAULT 0,
    PRIMARY KEY (client, id),
    KEY reactive_lock_signal_id (id)
) ENGINE = InnoDB
//

-- Fails on a read-only server, which would accept the writes of a privileged user.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_require_writable_1()
SQL SECURITY INVOKER
BEGIN
    IF CONCAT(@@global.read_only) NOT IN ('0', 'OFF') THEN
        SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 1290, MESSAGE_TEXT = 'read_only is on';
    END IF;
END
//

-- Starts a transaction that locks no gaps and reads the latest rows. If the session has an open transaction, SET
-- TRANSACTION fails and leaves it untouched; START TRANSACTION alone would commit it.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_begin_1()
SQL SECURITY INVOKER
BEGIN
    CALL reactive_lock_require_writable_1();
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    START TRANSACTION;
END
//

-- Wakes the listeners of the clients in p_bells, 16 bytes each. Call it after the commit of their signals. A listener
-- holds the user-level lock of its client only for its sleep. No connection id is stored, so none can be out of date.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_ring_1(p_bells MEDIUMBLOB)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_session BIGINT;
    DECLARE v_offset INT DEFAULT 1;
    WHILE v_offset < LENGTH(p_bells) DO
        BEGIN
            -- The session has ended or belongs to another user. A listener also looks for signals without a ring.
            DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
            SET v_session = IS_USED_LOCK(CONCAT('reactive_lock_bell:', HEX(SUBSTRING(p_bells, v_offset, 16))));
            IF v_session <> CONNECTION_ID() THEN
                KILL QUERY v_session;
            END IF;
        END;
        SET v_offset = v_offset + 16;
    END WHILE;
END
//

-- Deletes the signals whose ids are in p_seen, sleeps until there are others, and returns these. The sleep has up to
-- p_looks parts of p_pause ms. A ring can end the call anywhere; the client then repeats it and so loses nothing.
-- With p_bell, the session must be the one that the client has marked. Otherwise a proxy shares its sessions, and a
-- ring could reach the statement of another program. The last column tells whether the signals came without a ring.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_listen_1(
    p_client BINARY(16), p_bell INT, p_seen TEXT, p_pause INT, p_looks INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_bell VARCHAR(64) DEFAULT CONCAT('reactive_lock_bell:', HEX(p_client));
    DECLARE v_found, v_looks, v_rung INT DEFAULT 0;
    IF p_bell THEN
        DO RELEASE_LOCK(v_bell);
        IF NOT (IS_USED_LOCK(CONCAT('reactive_lock_session:', HEX(p_client))) <=> CONNECTION_ID()) THEN
            SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31003, MESSAGE_TEXT = 'the listener has changed its session';
        END IF;
    END IF;
    CALL reactive_lock_require_writable_1();
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    DELETE FROM reactive_lock_signal WHERE client = p_client AND FIND_IN_SET(id, p_seen);
    IF p_bell THEN
        DO GET_LOCK(v_bell, 0); -- before the look, so that each later signal finds the bell
    END IF;
    sleeping: LOOP
        SELECT EXISTS (SELECT 1 FROM reactive_lock_signal WHERE client = p_client) INTO v_found;
        IF v_found OR v_looks >= p_looks THEN
            LEAVE sleeping;
        END IF;
        SET v_rung = SLEEP(p_pause / 1000), v_looks = v_looks + 1;
    END LOOP;
    IF p_bell THEN
        DO RELEASE_LOCK(v_bell);
    END IF;
    SET TRANSACTION ISOLATION LEVEL READ COMMITTED; -- a hand-off that is not committed can still roll back
    SELECT id, kind, holder, sent, token, tokens, contended, claim, v_looks > 0 AND v_rung = 0 AS unrung
    FROM reactive_lock_signal WHERE client = p_client ORDER BY id LIMIT 500;
END
//

-- Hands a lock that is free or being released to the first live waiter for its claim time. The lock stays free if that
-- waiter is p_asking, which takes the lock itself, or if there is no waiter. The caller has locked the row, and rings
-- p_bells after its commit.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_hand_off_1(
    p_name VARBINARY(512), p_asking BINARY(16), p_now BIGINT, INOUT p_bells MEDIUMBLOB)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_silent, v_holder, v_client BINARY(16);
    DECLARE v_last, v_queued, v_place, v_claim BIGINT;
    DECLARE v_tokens INT;
    SELECT GREATEST(token + (tokens - 1), p_now - 1), queued,
        IF(holder IS NOT NULL AND held_until = handed_until AND held_until <= p_now, client, NULL)
    INTO v_last, v_queued, v_silent FROM reactive_lock WHERE name = p_name;
    -- The waiters of a client that has missed a hand-off would each delay the queue by a claim time.
    IF v_silent IS NOT NULL THEN
        INSERT INTO reactive_lock_signal (client, kind, holder, sent)
        SELECT client, 'turn', holder, p_now FROM reactive_lock_waiter
        WHERE name = p_name AND client = v_silent AND NOT (holder <=> p_asking) ORDER BY place;
        DELETE FROM reactive_lock_waiter WHERE name = p_name AND client = v_silent AND NOT (holder <=> p_asking);
        SET p_bells = CONCAT(COALESCE(p_bells, ''), v_silent);
    END IF;
    -- A waiter whose tokens would overflow gets its error at its next check.
    SELECT holder, client, place, claim, tokens, GREATEST(v_last, above)
    INTO v_holder, v_client, v_place, v_claim, v_tokens, v_last FROM reactive_lock_waiter
    WHERE name = p_name AND (holder = p_asking
        OR alive_until > p_now AND GREATEST(v_last, above) <= 9223372036854775807 - tokens)
    ORDER BY place LIMIT 1;
    SET v_place = COALESCE(v_place, v_queued);
    DELETE FROM reactive_lock_waiter WHERE name = p_name AND place <= v_place;
    IF v_holder IS NULL OR v_holder <=> p_asking THEN
        UPDATE reactive_lock SET holder = NULL, held_until = p_now, served = v_place WHERE name = p_name;
    ELSE
        UPDATE reactive_lock SET token = v_last + 1, tokens = v_tokens, holder = v_holder, client = v_client,
            held_until = p_now + 1000 * v_claim, handed_until = p_now + 1000 * v_claim, served = v_place
        WHERE name = p_name;
        INSERT INTO reactive_lock_signal (client, kind, holder, sent, token, tokens, contended, claim)
        VALUES (v_client, 'hand-off', v_holder, p_now, v_last + 1, v_tokens, v_queued > v_place, v_claim);
        SET p_bells = CONCAT(COALESCE(p_bells, ''), v_client);
    END IF;
END
//

-- Fails if the name of a lock was used for permits within the last hour, because the two would not exclude each other.
-- No permit is granted for an hour after a lock, so a caller skips this if the lock was held in the last 59 minutes.
-- The caller has locked the row of the lock. Both kinds read the row of the other with a lock, so one sees the other.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_require_no_permits_1(p_name VARBINARY(512), p_now BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_token, v_ends BIGINT;
    DECLARE EXIT HANDLER FOR 1146 BEGIN END; -- reactive_lock_permits.sql has not run
    SELECT MAX(token) INTO v_token FROM reactive_lock_limit WHERE name = p_name LOCK IN SHARE MODE;
    IF v_token IS NOT NULL THEN
        SELECT MAX(ends) INTO v_ends FROM reactive_lock_permit WHERE name = p_name;
        IF v_ends > p_now - 3600000000 OR ABS(v_token - p_now) < 3600000000 THEN -- a token can be far ahead of the clock
            SIGNAL SQLSTATE '45000'
                SET MYSQL_ERRNO = 31005, MESSAGE_TEXT = 'permits with this name were held within the last hour';
        END IF;
    END IF;
END
//

-- Makes one attempt to acquire a lock. With p_check > 0, the caller joins the queue of a held lock. Returns one row:
--   granted: first token, number of tokens, 1 if others wait, server time;
--   busy:    0, remaining lease in ms, 0, server time;
--   queued:  0, remaining lease in ms, time until the next check in ms, server time.
-- A token is at least the server's time, so tokens keep rising after a cleanup or a failover has removed the row.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_acquire_2(
    p_name VARBINARY(512), p_holder BINARY(16), p_lease BIGINT, p_check BIGINT, p_client BINARY(16), p_claim BIGINT,
    p_above BIGINT, p_tokens INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_token, v_tokens, v_until, v_queued, v_served, v_now, v_place BIGINT;
    DECLARE v_check BIGINT DEFAULT 0;
    DECLARE v_holder, v_client BINARY(16);
    DECLARE v_bells MEDIUMBLOB;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        locking: LOOP
            SELECT token, tokens, holder, held_until, queued, served, client
            INTO v_token, v_tokens, v_holder, v_until, v_queued, v_served, v_client
            FROM reactive_lock WHERE name = p_name FOR UPDATE;
            IF v_token IS NOT NULL THEN
                LEAVE locking;
            END IF;
            INSERT INTO reactive_lock (name) VALUES (p_name) ON DUPLICATE KEY UPDATE queued = queued;
        END LOOP;
        SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)); -- after the wait for the row
        IF v_until > 253402300800000000 THEN -- the year 10000
            SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31001, MESSAGE_TEXT = 'held_until is endless';
        ELSEIF v_until < v_now - 3540000000 THEN
            CALL reactive_lock_require_no_permits_1(p_name, v_now);
        END IF;
        IF v_until <= v_now THEN
            SET v_holder = NULL;
            IF v_queued > v_served THEN
                CALL reactive_lock_hand_off_1(p_name, p_holder, v_now, v_bells);
                SELECT tokens, holder, held_until, served, client INTO v_tokens, v_holder, v_until, v_served, v_client
                FROM reactive_lock WHERE name = p_name;
            END IF;
            IF v_holder IS NULL THEN
                SET v_token = GREATEST(v_token + (v_tokens - 1), p_above, v_now - 1);
                IF v_token > 9223372036854775807 - p_tokens THEN
                    SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = 31002, MESSAGE_TEXT = 'no tokens left';
                END IF;
                SET v_token = v_token + 1, v_tokens = p_tokens, v_holder = p_holder;
            END IF;
        END IF;
        IF v_holder = p_holder THEN
            UPDATE reactive_lock SET token = v_token, tokens = v_tokens, holder = p_holder, client = p_client,
                held_until = v_now + 1000 * p_lease, released = NULLIF(released, p_holder)
            WHERE name = p_name;
        ELSEIF p_check > 0 THEN
            SELECT MAX(place) INTO v_place FROM reactive_lock_waiter WHERE name = p_name AND holder = p_holder;
            IF v_place IS NULL OR v_place <= v_served OR v_place > v_queued THEN
                IF v_queued = v_served AND v_tokens > 1 AND v_client IS NOT NULL AND v_holder IS NOT NULL THEN
                    INSERT INTO reactive_lock_signal (client, kind, holder, sent)
                    VALUES (v_client, 'contended', v_holder, v_now);
                    SET v_bells = CONCAT(COALESCE(v_bells, ''), v_client);
                END IF;
                -- Waiters can remain after the row of the lock was deleted by hand. Queue behind them too.
                SELECT GREATEST(v_queued, COALESCE(MAX(place), 0)) + 1 INTO v_place
                FROM reactive_lock_waiter WHERE name = p_name;
                UPDATE reactive_lock SET queued = v_place WHERE name = p_name;
            END IF;
            -- A waiter eight places further back checks half as often. Each other client counts as one place, because
            -- it may have died with many waiters.
            SELECT p_check * (8 + COUNT(DISTINCT IF(client = p_client, holder, client))) DIV 8 INTO v_check FROM (
                SELECT holder, client FROM reactive_lock_waiter WHERE name = p_name AND place < v_place LIMIT 1000
            ) AS earlier;
            INSERT INTO reactive_lock_waiter (name, holder, place, client, alive_until, claim, above, tokens)
            VALUES (p_name, p_holder, v_place, p_client, v_now + 3000 * v_check, p_claim, p_above, p_tokens)
            ON DUPLICATE KEY UPDATE place = v_place, client = p_client, alive_until = v_now + 3000 * v_check,
                claim = p_claim, above = p_above, tokens = p_tokens;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    IF v_bells IS NOT NULL THEN
        CALL reactive_lock_ring_1(v_bells);
    END IF;
    IF v_holder = p_holder THEN
        SELECT v_token, v_tokens, v_queued > v_served AS contended, v_now;
    ELSE
        SELECT 0 AS token, (v_until - v_now + 999) DIV 1000 AS remaining, v_check, v_now;
    END IF;
END
//

-- Frees the lock or hands it off, if p_holder holds it. With p_leave, also removes p_holder from the queue. Returns
-- whether the lease was running, which stays the same for a repeated release, and whether the lock had waiters.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_release_1(p_name VARBINARY(512), p_holder BINARY(16), p_leave INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_until, v_now BIGINT;
    DECLARE v_holder BINARY(16);
    DECLARE v_held, v_waiters, v_others INT DEFAULT 0;
    DECLARE v_bells MEDIUMBLOB;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        SELECT holder, held_until, released <=> p_holder, queued > served INTO v_holder, v_until, v_held, v_waiters
        FROM reactive_lock WHERE name = p_name FOR UPDATE;
        SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6));
        IF v_holder = p_holder AND v_until <= 253402300800000000 THEN
            SET v_held = v_until > v_now;
            UPDATE reactive_lock SET holder = NULL, held_until = v_now, released = IF(v_held, p_holder, released)
            WHERE name = p_name;
            IF v_waiters THEN
                CALL reactive_lock_hand_off_1(p_name, NULL, v_now, v_bells);
            END IF;
        ELSEIF p_leave THEN
            DELETE FROM reactive_lock_waiter WHERE name = p_name AND holder = p_holder;
            IF v_waiters AND v_until <= v_now THEN
                CALL reactive_lock_hand_off_1(p_name, NULL, v_now, v_bells);
            ELSEIF v_waiters THEN
                SELECT EXISTS (SELECT 1 FROM reactive_lock_waiter WHERE name = p_name) INTO v_others;
                UPDATE reactive_lock SET served = queued WHERE name = p_name AND v_others = 0;
            END IF;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    IF v_bells IS NOT NULL THEN
        CALL reactive_lock_ring_1(v_bells);
    END IF;
    SELECT v_held, v_waiters;
END
//

-- Deletes up to p_limit lock rows that have been unused for p_age ms, and returns their number. A row stays if its
-- token is ahead of the clock, because the next token must exceed it. Also deletes the old waiters and signals of dead
-- clients. Each table has its own transaction, so the call cannot deadlock with a hand-off.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_clean_1(p_age BIGINT, p_limit INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_before BIGINT DEFAULT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) - 1000 * p_age;
    DECLARE v_deleted BIGINT;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        -- The quotes keep Liquibase from stripping the comment between them, which MariaDB executes.
        # '
        /*M! SET STATEMENT sql_safe_updates = 0 FOR */
        # '
        DELETE reactive_lock FROM (
            SELECT name FROM reactive_lock WHERE held_until < v_before AND token + (tokens - 1) < v_before
            LIMIT p_limit FOR UPDATE SKIP LOCKED
        ) AS unused STRAIGHT_JOIN reactive_lock FORCE INDEX (PRIMARY) ON reactive_lock.name = unused.name
        WHERE reactive_lock.held_until < v_before;
        SET v_deleted = ROW_COUNT();
        COMMIT AND NO CHAIN NO RELEASE;
        CALL reactive_lock_begin_1();
        DELETE FROM reactive_lock_waiter WHERE alive_until < v_before LIMIT p_limit;
        COMMIT AND NO CHAIN NO RELEASE;
        CALL reactive_lock_begin_1();
        DELETE FROM reactive_lock_signal WHERE sent < v_before LIMIT p_limit;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    SELECT v_deleted;
END
//

SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
