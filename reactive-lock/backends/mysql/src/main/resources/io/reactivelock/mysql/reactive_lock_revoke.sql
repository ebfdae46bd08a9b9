-- Creates the procedures for operators. Run it after reactive_lock.sql, which explains the conventions.
--
-- called by     routines (reactive_lock_...)
-- ------------  -------------------------------------------------------------------------------------------------------
-- this release  revoke_1, release_revoked_1, permit_revoke_1
--
-- A revocation replaces a holder by its stand-in, and tells the holder's client of the loss. A stand-in claims no
-- hand-off, so its expiry must not count against the waiters of that client.
# /*
DELIMITER //
# */
SET @reactive_lock_mode = @@session.sql_mode, @@session.sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'
//

-- Revokes the grant of p_holder whose highest token is p_token. Returns 1 if p_stand_in has this grant, or else 0.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_revoke_1(
    p_name VARBINARY(512), p_stand_in BINARY(16), p_token BIGINT, p_holder BINARY(16))
SQL SECURITY INVOKER
BEGIN
    DECLARE v_holder, v_client, v_bell BINARY(16);
    DECLARE v_token, v_until, v_now BIGINT;
    DECLARE v_revoked INT DEFAULT 0;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        SELECT holder, client, token + (tokens - 1), held_until INTO v_holder, v_client, v_token, v_until
        FROM reactive_lock WHERE name = p_name FOR UPDATE;
        SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6));
        IF v_holder IN (p_holder, p_stand_in) AND v_token = p_token AND v_until > v_now
            AND v_until <= 253402300800000000
        THEN
            SET v_revoked = 1;
            -- After a hand-off, released can still name the holder, whose release would then answer true.
            UPDATE reactive_lock
            SET holder = p_stand_in, client = NULL, handed_until = 0, released = NULLIF(released, p_holder)
            WHERE name = p_name;
            IF v_holder <> p_stand_in AND v_client IS NOT NULL THEN
                INSERT INTO reactive_lock_signal (client, kind, holder, sent)
                VALUES (v_client, 'loss', p_holder, v_now);
                SET v_bell = v_client;
            END IF;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    CALL reactive_lock_ring_1(v_bell);
    SELECT v_revoked;
END
//

-- Frees the lock or hands it off, if p_stand_in has the grant whose highest token is p_token.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_release_revoked_1(
    p_name VARBINARY(512), p_stand_in BINARY(16), p_token BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_now BIGINT;
    DECLARE v_found, v_waiters INT DEFAULT 0;
    DECLARE v_bells MEDIUMBLOB;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        SELECT holder <=> p_stand_in AND token + (tokens - 1) = p_token AND held_until <= 253402300800000000,
            queued > served
        INTO v_found, v_waiters FROM reactive_lock WHERE name = p_name FOR UPDATE;
        IF v_found THEN
            SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6));
            UPDATE reactive_lock SET holder = NULL, held_until = v_now WHERE name = p_name;
            IF v_waiters THEN
                CALL reactive_lock_hand_off_1(p_name, NULL, v_now, v_bells);
            END IF;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    CALL reactive_lock_ring_1(v_bells);
    SELECT v_found;
END
//

-- Revokes permits, like reactive_lock_revoke_1. The holder is part of the primary key, and has only one stand-in. The
-- result is therefore -1 while that stand-in still has an earlier grant.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_permit_revoke_1(
    p_name VARBINARY(512), p_stand_in BINARY(16), p_token BIGINT, p_holder BINARY(16))
SQL SECURITY INVOKER
BEGIN
    DECLARE v_client, v_bell BINARY(16);
    DECLARE v_limit, v_now, v_token, v_ends, v_other_token, v_other_ends BIGINT;
    DECLARE v_revoked INT DEFAULT 0;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        SELECT permits INTO v_limit FROM reactive_lock_limit WHERE name = p_name FOR UPDATE;
        SELECT token, ends, client INTO v_token, v_ends, v_client
        FROM reactive_lock_permit WHERE name = p_name AND holder = p_holder FOR UPDATE;
        SELECT token, ends INTO v_other_token, v_other_ends
        FROM reactive_lock_permit WHERE name = p_name AND holder = p_stand_in;
        SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6));
        IF v_other_token = p_token THEN
            SET v_revoked = v_other_ends > v_now;
        ELSEIF v_token = p_token AND v_ends > v_now THEN
            SET v_revoked = IF(v_other_ends > v_now, -1, 1);
            IF v_revoked = 1 THEN
                DELETE FROM reactive_lock_permit WHERE name = p_name AND holder = p_stand_in;
                UPDATE reactive_lock_permit SET holder = p_stand_in, handed_until = 0
                WHERE name = p_name AND holder = p_holder;
                UPDATE reactive_lock_limit SET released = NULLIF(released, p_holder) WHERE name = p_name;
                INSERT INTO reactive_lock_signal (client, kind, holder, sent)
                VALUES (v_client, 'loss', p_holder, v_now);
                SET v_bell = v_client;
            END IF;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    CALL reactive_lock_ring_1(v_bell);
    SELECT v_revoked;
END
//

SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
