package io.reactivelock.fencing.sqlserver;

/**
 * The guard's SQL. Resources are stored as bytes, because a collation treats some letters as equal. UPDLOCK lasts until
 * the transaction ends. The statements avoid HOLDLOCK, which for a missing row would wait for a write to the next
 * resource.
 */
final class FenceStatements {
    /** Creates the table if it is missing. */
    static final String CREATE = """
            IF OBJECT_ID('fencing_guard', 'U') IS NULL
            CREATE TABLE fencing_guard (
                resource varbinary(512) NOT NULL PRIMARY KEY,
                token bigint NOT NULL,
                holder char(32) NOT NULL
            )
            """;

    static final String RAISE = """
            UPDATE fencing_guard WITH (UPDLOCK, ROWLOCK)
            SET token = @token, holder = @holder
            OUTPUT inserted.token
            WHERE resource = @resource AND (token < @token OR token = @token AND holder = @holder)
            """;

    static final String REPLACE = """
            UPDATE fencing_guard WITH (UPDLOCK, ROWLOCK)
            SET token = @token, holder = @holder
            OUTPUT inserted.token
            WHERE resource = @resource AND token <= @token
            """;

    static final String BEGIN = """
            INSERT INTO fencing_guard (resource, token, holder)
            OUTPUT inserted.token
            SELECT @resource, @token, @holder
            WHERE NOT EXISTS (SELECT 1 FROM fencing_guard WITH (UPDLOCK, ROWLOCK) WHERE resource = @resource)
            """;

    static final String READ = "SELECT token, holder FROM fencing_guard WHERE resource = @resource";

    /** Locks the row until the transaction ends, so that no later holder advances past a write in flight (E1). */
    static final String CHECK = """
            SELECT CURRENT_TRANSACTION_ID() FROM fencing_guard WITH (UPDLOCK, ROWLOCK)
            WHERE resource = @resource AND token = @token AND holder = @holder
            """;

    private FenceStatements() {}

    /**
     * Builds a batch that opens the transaction and returns the session's previous lock timeout. BEGIN comes first,
     * because in implicit mode it would open two levels.
     */
    static String open(long lockTimeoutMillis) {
        return "SELECT CAST(@@LOCK_TIMEOUT AS bigint); BEGIN TRANSACTION; SET IMPLICIT_TRANSACTIONS ON; SET LOCK_TIMEOUT "
                + lockTimeoutMillis + ";";
    }

    /**
     * Builds a batch that ends any transaction and restores the session's settings. It returns a row only if it
     * committed the given transaction, which a nested COMMIT does not. The batch avoids {@code @@TRANCOUNT}, because
     * the driver caches every SQL string with an at sign forever, and this one differs for each write.
     */
    static String commit(long transaction, long lockTimeoutMillis) {
        return "SET IMPLICIT_TRANSACTIONS OFF; IF CURRENT_TRANSACTION_ID() = " + transaction
                + " BEGIN COMMIT TRANSACTION; IF XACT_STATE() = 0 SELECT CAST(1 AS bigint); END;"
                + " IF XACT_STATE() <> 0 ROLLBACK TRANSACTION; SET LOCK_TIMEOUT " + lockTimeoutMillis + ";";
    }

    static String reset(long lockTimeoutMillis) {
        return "IF @@TRANCOUNT > 0 ROLLBACK TRANSACTION; SET IMPLICIT_TRANSACTIONS OFF; SET LOCK_TIMEOUT "
                + lockTimeoutMillis + ";";
    }
}
