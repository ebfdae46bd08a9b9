package io.reactivelock.sqlserver;

import io.reactivelock.sql.internal.SqlValues;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The backend's SQL. Each write is atomic: it keeps the lock's row locked from the read until the statement commits.
 *
 * <p>Names are stored as bytes, because a collation treats some letters as equal and ignores trailing spaces. The
 * statements avoid HOLDLOCK, which for a missing row would lock the range up to the next name.
 */
final class LockSql {
    /** Creates the table if it is missing. */
    static final String CREATE = """
            IF OBJECT_ID('reactive_lock', 'U') IS NULL
            CREATE TABLE reactive_lock (
                name varbinary(512) NOT NULL PRIMARY KEY,
                token bigint NOT NULL,
                holder binary(16) NOT NULL,
                released binary(16) NULL,
                held_until datetime2(7) NOT NULL
            )
            """;

    private static final String CLOCK = "DATEDIFF_BIG(microsecond, '19700101', SYSUTCDATETIME())";
    private static final String LEASE_END = "DATEADD(millisecond, @millis, SYSUTCDATETIME())";

    /**
     * Takes a free lock. The new token exceeds the last token and the requested floor, and is at least the server's
     * time in microseconds. The current holder keeps its token.
     */
    static final String TAKE = """
            UPDATE reactive_lock WITH (UPDLOCK, ROWLOCK)
            SET token = CASE
                    WHEN holder = @holder AND held_until > SYSUTCDATETIME() THEN token
                    WHEN token >= @above AND token >= %1$s THEN token + 1
                    WHEN @above >= %1$s THEN @above + 1
                    ELSE %1$s END,
                holder = @holder,
                released = NULL,
                held_until = %2$s
            OUTPUT inserted.token
            WHERE name = @name AND (held_until <= SYSUTCDATETIME() OR holder = @holder)
            """.formatted(CLOCK, LEASE_END);

    /** Returns the remaining lease time in milliseconds, or no row for a new name. */
    static final String LOOK = """
            SELECT DATEDIFF_BIG(millisecond, SYSUTCDATETIME(), held_until) AS remaining
            FROM reactive_lock WHERE name = @name
            """;

    /** Grants a new name. A concurrent client inserts nothing or gets a duplicate key error. */
    static final String TAKE_FIRST = """
            INSERT INTO reactive_lock (name, token, holder, held_until)
            OUTPUT inserted.token
            SELECT @name, CASE WHEN @above >= %1$s THEN @above + 1 ELSE %1$s END, @holder, %2$s
            WHERE NOT EXISTS (SELECT 1 FROM reactive_lock WITH (UPDLOCK, ROWLOCK) WHERE name = @name)
            """.formatted(CLOCK, LEASE_END);

    /** Releases the lock. A repeated release gets the same answer until another holder takes the lock. */
    static final String RELEASE = """
            UPDATE reactive_lock WITH (UPDLOCK, ROWLOCK)
            SET held_until = SYSUTCDATETIME(), released = @holder
            OUTPUT inserted.token
            WHERE name = @name
                AND (released = @holder OR holder = @holder AND held_until > SYSUTCDATETIME())
            """;

    /** Stays below the 5,000 row locks at which the server locks the table. */
    static final int FORGOTTEN_PER_STEP = 1_000;

    /** Deletes unused rows. A row stays if its token is ahead of the clock, because the next token must exceed it. */
    static final String FORGET = """
            DELETE TOP (%1$d) FROM reactive_lock WITH (ROWLOCK)
            OUTPUT deleted.token
            WHERE name >= @first AND name < @below AND token < %2$s - @micros
                AND DATEDIFF_BIG(microsecond, held_until, SYSUTCDATETIME()) > @micros
            """.formatted(FORGOTTEN_PER_STEP, CLOCK);

    /** The number of rows that a step of a pass covers, held or not. */
    static final int ROWS_PER_STEP = 500;

    /** Precedes a directory's read. Returns a row of one column on a readable replica, which may be out of date. */
    static final String IF_READ_ONLY = """
            SELECT DB_NAME() AS replica
            WHERE CAST(DATABASEPROPERTYEX(DB_NAME(), 'Updateability') AS nvarchar(128)) = 'READ_ONLY';
            """;

    /** Times are in microseconds. A free lock has no remaining time. */
    private static final String LISTED = """
            name, holder, token,
                CASE WHEN released IS NULL THEN DATEDIFF_BIG(microsecond, SYSUTCDATETIME(), held_until)
                    ELSE 0 END AS remaining,
                %s AS clock
            FROM reactive_lock""".formatted(CLOCK);

    static final String INSPECT = "SELECT " + LISTED + " WHERE name = @name";

    /** Returns free rows too, so that the number of rows bounds the work. One more row starts the next step. */
    static final String LIST = "SELECT TOP (" + (ROWS_PER_STEP + 1) + ") " + LISTED
            + " WHERE name >= @first AND name < @below ORDER BY name";

    /** Replaces a holder by its stand-in. It checks {@code released} for the same reason as {@link #renew}. */
    static final String REVOKE = """
            UPDATE reactive_lock WITH (UPDLOCK, ROWLOCK)
            SET holder = @standIn
            OUTPUT inserted.token
            WHERE name = @name AND token = @token AND holder IN (@holder, @standIn)
                AND held_until > SYSUTCDATETIME() AND released IS NULL
            """;

    /** Frees a revoked grant. The token tells two revocations of one holder apart. */
    static final String RELEASE_REVOKED = """
            UPDATE reactive_lock WITH (UPDLOCK, ROWLOCK)
            SET held_until = SYSUTCDATETIME(), released = @standIn
            WHERE name = @name AND token = @token AND holder = @standIn AND held_until > SYSUTCDATETIME()
            """;

    private LockSql() {}

    /** Returns the lowest name from a text on. No name is empty, or starts with a zero byte. */
    static byte[] lowestFrom(String first) {
        return first.isEmpty() ? new byte[] {0} : SqlValues.bytes(first);
    }

    /**
     * Builds a renewal that returns the holders of the renewed leases. It also checks {@code released}: a statement can
     * read the clock before it waits for a row, so the deadline alone does not reveal a release during that wait.
     */
    static String renew(int leases) {
        String due = IntStream.range(0, leases)
                .mapToObj(i -> "(@name" + i + ", @holder" + i + ", @millis" + i + ")")
                .collect(Collectors.joining(", "));
        return """
                UPDATE held
                SET held_until = DATEADD(millisecond, due.millis, SYSUTCDATETIME())
                OUTPUT inserted.holder
                FROM reactive_lock AS held WITH (ROWLOCK)
                INNER JOIN (VALUES %s) AS due (name, holder, millis) ON held.name = due.name AND held.holder = due.holder
                WHERE held.held_until > SYSUTCDATETIME() AND held.released IS NULL
                """.formatted(due);
    }
}
