
-- Restores the sql_mode and the delimiter that the start of the script changed. The two lines with a hash sign
-- hide the command between them from Liquibase.
SET @@session.sql_mode = @reactive_lock_mode
//
# /*
DELIMITER ;
# */
