-- Removes the guard and the lock store from the user's default schema on SQL Server. They have one table each.
DROP TABLE IF EXISTS fencing_guard, reactive_lock;
