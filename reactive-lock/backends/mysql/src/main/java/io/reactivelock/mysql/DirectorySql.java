package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.ENDLESS;
import static io.reactivelock.mysql.MySqlValues.NOW;
import static io.reactivelock.mysql.MySqlValues.WRITABLE;

import io.reactivelock.spi.ListedLock;

/**
 * The statements of a directory, for locks or for permits. Both reads take a range of the primary key as parameters: a
 * name to follow, the lowest name, and the highest name. They lock no row.
 *
 * @param stepEnd reads the name in the last row of a full step, or no row if the range is shorter
 * @param entries reads the holds and first waiters of a range, which it takes twice, as {@link DirectoryEntry} rows
 * @param revoke takes the name, the stand-in, the highest token and the holder
 * @param release takes the name, the stand-in and the highest token
 */
record DirectorySql(String stepEnd, String entries, String revoke, String release) {
    /** The number of rows that a step examines, held or not. */
    static final int ROWS_PER_STEP = 1_000;

    private static final String RANGE = "own.name > ? AND own.name BETWEEN ? AND ?";

    private static final String LOCK_HOLDS = """
            SELECT name, 1 AS capacity, holder, 1 AS permits, token, tokens, held_until AS ends, 0 AS place
            FROM reactive_lock AS own WHERE %s AND (holder IS NOT NULL OR held_until > %d)
            """.formatted(RANGE, ENDLESS);

    private static final String LOCK_WAITERS = """
            SELECT name, 1 AS capacity, holder, alive_until AS ends, place
            FROM reactive_lock_waiter AS own WHERE %s
            """.formatted(RANGE);

    /** A step can end within a name. The range has all rows of its last name, so a name is never split. */
    private static final String PERMIT_ROWS = """
            SELECT own.name, shared.permits AS capacity, holder, own.permits, own.token, 1 AS tokens, ends, place
            FROM reactive_lock_permit AS own STRAIGHT_JOIN reactive_lock_limit AS shared ON shared.name = own.name
            WHERE %s AND own.token IS\s""".formatted(RANGE);

    /** The first row has no entry, so that an empty range also reports the state of the server. */
    private static final String ENTRIES = """
            SELECT %1$s AS writable, %2$s AS now, NULL AS name, 0 AS capacity, NULL AS holder, 0 AS permits,
                0 AS token, 0 AS tokens, 0 AS ends, 0 AS waiting, 0 AS place
            UNION ALL
            SELECT 1, %2$s, name, capacity, holder, permits, token, tokens, ends, 0, 0
            FROM (%3$s) AS hold WHERE ends > %2$s
            UNION ALL
            SELECT 1, %2$s, name, capacity, holder, 0, 0, 0, 0, waiting, place FROM (
                SELECT name, capacity, holder, place, COUNT(*) OVER (PARTITION BY name) AS waiting,
                    ROW_NUMBER() OVER (PARTITION BY name ORDER BY place) AS turn
                FROM (%4$s) AS waiter WHERE ends > %2$s
            ) AS queue WHERE turn <= %5$d
            ORDER BY name, token, place
            """;

    static final DirectorySql LOCKS = new DirectorySql(
            stepEnd("reactive_lock"),
            entries(LOCK_HOLDS, LOCK_WAITERS),
            "CALL reactive_lock_revoke_1(?, ?, ?, ?)",
            "CALL reactive_lock_release_revoked_1(?, ?, ?)");

    static final DirectorySql PERMITS = new DirectorySql(
            stepEnd("reactive_lock_permit"),
            entries(PERMIT_ROWS + "NOT NULL", PERMIT_ROWS + "NULL"),
            "CALL reactive_lock_permit_revoke_1(?, ?, ?, ?)",
            "CALL reactive_lock_permit_release_1(?, ?, ?)");

    private static String stepEnd(String table) {
        return "SELECT name FROM %s AS own WHERE %s ORDER BY name LIMIT 1 OFFSET %d"
                .formatted(table, RANGE, ROWS_PER_STEP - 1);
    }

    private static String entries(String holds, String waiters) {
        return ENTRIES.formatted(WRITABLE, NOW, holds, waiters, ListedLock.SHOWN_WAITERS);
    }
}
