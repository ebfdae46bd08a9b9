-- Creates the table and procedures of notes. Run it after reactive_lock.sql, which explains the conventions.
--
-- called by     routines (reactive_lock_...)
-- ------------  -------------------------------------------------------------------------------------------------------
-- this release  note_write_1, note_clean_1
# /*
DELIMITER //
# */
SET @reactive_lock_mode = @@session.sql_mode, @@session.sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION'
//

-- Notes that holders leave for any client to read. They are independent of the lock; the token alone orders them.
CREATE TABLE IF NOT EXISTS reactive_lock_note (
    name       VARBINARY(512)  NOT NULL PRIMARY KEY,
    token      BIGINT          NOT NULL DEFAULT 0,
    since      BIGINT          NOT NULL DEFAULT 0, -- the time of the first note with this token
    kept_until BIGINT          NOT NULL DEFAULT 0,
    note       VARBINARY(1024) NOT NULL DEFAULT ''
) ENGINE = InnoDB
//

-- Writes a note for p_kept ms, unless an unexpired note has a higher token, and returns whether it did.
-- Also deletes the expired notes among the next four names. Each start of a client adds a note with a random name, so
-- the table stays small without a cleanup. The rows are locked in the order of their names, and so cannot deadlock.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_note_write_1(
    p_name VARBINARY(512), p_token BIGINT, p_note VARBINARY(1024), p_kept BIGINT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_now, v_since BIGINT;
    DECLARE v_written INT;
    DECLARE v_expired VARBINARY(512);
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        INSERT INTO reactive_lock_note (name) VALUES (p_name) ON DUPLICATE KEY UPDATE token = token; -- locks the row
        SET v_now = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6));
        SELECT token <= p_token OR kept_until <= v_now, IF(token = p_token AND kept_until > v_now, since, v_now)
        INTO v_written, v_since FROM reactive_lock_note WHERE name = p_name FOR UPDATE;
        UPDATE reactive_lock_note
        SET token = p_token, since = v_since, kept_until = v_now + 1000 * p_kept, note = p_note
        WHERE name = p_name AND v_written;
        SELECT MAX(name) INTO v_expired FROM (
            SELECT name, kept_until FROM reactive_lock_note WHERE name > p_name ORDER BY name LIMIT 4
        ) AS neighbour WHERE kept_until < v_now;
        IF v_expired IS NOT NULL THEN
            DELETE FROM reactive_lock_note WHERE name > p_name AND name <= v_expired AND kept_until < v_now;
        END IF;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
    SELECT v_written;
END
//

-- Deletes up to p_limit notes that expired p_age ms ago.
CREATE PROCEDURE IF NOT EXISTS reactive_lock_note_clean_1(p_age BIGINT, p_limit INT)
SQL SECURITY INVOKER
BEGIN
    DECLARE v_before BIGINT DEFAULT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6)) - 1000 * p_age;
    CALL reactive_lock_begin_1();
    BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK AND NO CHAIN NO RELEASE; RESIGNAL; END;
        DELETE FROM reactive_lock_note WHERE kept_until < v_before LIMIT p_limit;
        COMMIT AND NO CHAIN NO RELEASE;
    END;
END
//

SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
