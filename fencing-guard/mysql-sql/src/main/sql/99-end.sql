
-- Restores the sql_mode and the delimiter that the start of the script changed.
SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
