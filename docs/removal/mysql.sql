-- Prints the statements that remove the guard and the lock store from the current database of MySQL or MariaDB, for
-- each release of the library. It changes nothing itself, because MySQL cannot drop a trigger by a computed name.
--
-- Run it as an administrator: a user sees only the triggers of the tables on which it has the right TRIGGER. The
-- enforced tables are lifted first, so they accept writes even if a later statement fails.
SELECT statement FROM (
    SELECT 1 AS step, CONVERT('SET SESSION lock_wait_timeout = 5;' USING utf8mb4) COLLATE utf8mb4_bin AS statement
    UNION ALL
    SELECT 2, 'SELECT ''this user may not see every trigger: check that the enforced tables accept writes'' AS warning;'
    FROM DUAL WHERE NOT EXISTS (
        SELECT 1 FROM information_schema.USER_PRIVILEGES
        WHERE PRIVILEGE_TYPE = 'TRIGGER' AND HEX(REPLACE(GRANTEE, '''', '')) = HEX(CURRENT_USER()))
    UNION ALL
    -- The trigger of a table in another database names the database of its guard.
    SELECT 3, CONVERT(CONCAT('DROP TRIGGER `', REPLACE(TRIGGER_SCHEMA, '`', '``'), '`.`', TRIGGER_NAME, '`;') USING utf8mb4)
    FROM information_schema.TRIGGERS
    WHERE LEFT(TRIGGER_NAME, 22) = 'fencing_guard_enforce_' AND IF(INSTR(ACTION_STATEMENT, '`.fencing_guard ') > 0,
        INSTR(CAST(ACTION_STATEMENT AS BINARY),
            CAST(CONCAT(' `', REPLACE(DATABASE(), '`', '``'), '`.fencing_guard ') AS BINARY)) > 0,
        HEX(TRIGGER_SCHEMA) = HEX(DATABASE()))
    UNION ALL
    SELECT 4, CONVERT(CONCAT('DROP PROCEDURE `', REPLACE(ROUTINE_NAME, '`', '``'), '`;') USING utf8mb4)
    FROM information_schema.ROUTINES
    WHERE HEX(ROUTINE_SCHEMA) = HEX(DATABASE()) AND ROUTINE_TYPE = 'PROCEDURE'
        AND LEFT(ROUTINE_NAME, 14) IN ('fencing_guard_', 'reactive_lock_')
    UNION ALL
    SELECT 5, 'DROP TABLE IF EXISTS fencing_guard, fencing_guard_operation, fencing_guard_slot;'
    UNION ALL
    SELECT 6, 'DROP TABLE IF EXISTS reactive_lock, reactive_lock_waiter, reactive_lock_signal, reactive_lock_note;'
    UNION ALL
    SELECT 7, 'DROP TABLE IF EXISTS reactive_lock_limit, reactive_lock_permit;'
) AS statements ORDER BY step, statement;
