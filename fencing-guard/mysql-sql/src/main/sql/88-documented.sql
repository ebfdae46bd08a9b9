
-- DOCUMENTED NAMES
-- The procedures that the manual offers to operators.

CREATE PROCEDURE IF NOT EXISTS fencing_guard_raise_all(p_token BIGINT)
SQL SECURITY INVOKER
CALL fencing_guard_raise_2(p_token)
//

CREATE PROCEDURE IF NOT EXISTS fencing_guard_delete_old(p_age_seconds BIGINT)
SQL SECURITY INVOKER
CALL fencing_guard_clean_3(p_age_seconds)
//
