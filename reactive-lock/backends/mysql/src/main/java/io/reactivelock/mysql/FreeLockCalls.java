package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlCall.bound;
import static io.reactivelock.mysql.MySqlValues.ENDLESS;
import static io.reactivelock.mysql.MySqlValues.NOW;
import static io.reactivelock.mysql.MySqlValues.WRITABLE;
import static io.reactivelock.mysql.MySqlValues.number;
import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.sql.internal.SqlValues.millis;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Statement;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.sql.internal.MySqlFailure;
import io.reactivelock.sql.internal.drivers.BridgedConnection;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.util.List;

/**
 * The plain statements for a lock without waiters. A procedure nearly doubles the server's work. Each statement can
 * miss, and the caller then sends the procedure. They work at every isolation level, because each writes one row by its
 * primary key. They are short, because the server parses each expression anew for each call.
 *
 * <p>They grant only a lock that was held within the last 59 minutes, because any other name may have permits.
 *
 * <p>The servers return a token in different ways. Both put the argument of {@code LAST_INSERT_ID} into the reply to an
 * update. On MariaDB, only the drivers for JDBC read that value, because those for R2DBC append {@code RETURNING}.
 * These need an insert, which alone has that clause, and takes nearly twice the work.
 */
final class FreeLockCalls {
    private static final int NULL_NAME = 1048;

    private static final int OUT_OF_RANGE = 1690;

    /** Follows the current time, and is true for a row that is free, recent and without waiters. */
    private static final String IS_FREE = " - held_until BETWEEN 0 AND 3540000000 AND queued = served";

    private static final String IF_FREE = " = IF(VALUES(token)" + IS_FREE + ", ";

    /**
     * A lock that is not free stays unchanged, because a driver logs each error of the server, and a new row has no
     * holder. A read-only server gets no name, and so fails the statement. No assignment reads a column that an earlier
     * one has set, so the mode SIMULTANEOUS_ASSIGNMENT makes no difference.
     */
    private static final String MARIADB_TAKE = "INSERT INTO reactive_lock (name, token)"
            + " VALUES (IF(" + WRITABLE + ", ?, NULL), " + NOW + ") ON DUPLICATE KEY UPDATE"
            + " token" + IF_FREE + "GREATEST(token + tokens, VALUES(token)), token), tokens" + IF_FREE + "1, tokens),"
            + " holder" + IF_FREE + "?, holder), client" + IF_FREE + "?, client),"
            + " released" + IF_FREE + "NULLIF(released, ?), released),"
            + " held_until" + IF_FREE + "VALUES(token) + ?, held_until)"
            + " RETURNING IF(holder = ? AND held_until = " + NOW + " + ?, token, 0)";

    private static final String UPDATE = "UPDATE reactive_lock"
            + " SET token = LAST_INSERT_ID(GREATEST(token + tokens, " + NOW + ")), tokens = 1, holder = ?, client = ?,"
            + " released = NULLIF(released, ?), held_until = " + NOW + " + ?"
            + " WHERE name = ? AND " + NOW + IS_FREE + " AND " + WRITABLE;

    /** The name of no column. A driver that appends {@code RETURNING} thus fails, and never reads a foreign token. */
    private static final String INSERT_ID = "insert_id";

    private static final String FREE = "UPDATE reactive_lock SET released = holder, holder = NULL, held_until = " + NOW
            + " WHERE name = ? AND holder = ? AND queued = served"
            + " AND held_until > " + NOW + " AND held_until <= " + ENDLESS + " AND " + WRITABLE;

    private FreeLockCalls() {}

    /** Returns whether {@link #take} can grant the command. */
    static boolean isUsual(AcquireCommand command) {
        return command.tokens() == 1 && command.tokenAbove() == 0;
    }

    /** Returns a call that grants a {@linkplain #isUsual usual} command and emits the token, or else 0 or no row. */
    static MySqlCall<Long> take(AcquireCommand command, byte[] client) {
        return new MySqlCall<Long>(
                        command.name(),
                        false,
                        connection -> MySqlCall.read(take(connection, command, client), row -> number(row, 0))
                                .map(FreeLockCalls::lastRun))
                .emptyOn(FreeLockCalls::isMiss);
    }

    /** Galera repeats a statement that has lost against another node, and the reply keeps the row of each run. */
    private static List<Long> lastRun(List<Long> rows) {
        return rows.subList(Math.max(0, rows.size() - 1), rows.size());
    }

    private static boolean isMiss(Throwable error) {
        int number = MySqlFailure.number(error);
        return number == NULL_NAME || number == OUT_OF_RANGE;
    }

    private static Statement take(Connection connection, AcquireCommand command, byte[] client) {
        byte[] name = bytes(command.name());
        byte[] holder = bytes(command.holder());
        Long lease = 1_000 * millis(command.leaseTime());
        if (MySqlValues.isMariaDb(connection) && !(PooledConnections.unwrap(connection) instanceof BridgedConnection)) {
            return bound(connection, MARIADB_TAKE, List.of(name, holder, client, holder, lease, holder, lease));
        }
        return bound(connection, UPDATE, List.of(holder, client, holder, lease, name))
                .returnGeneratedValues(INSERT_ID);
    }

    /** Returns a call that ends a running lease without waiters and emits 1, or else emits 0. */
    static MySqlCall<Long> free(String name, Holder holder) {
        return MySqlCall.count(name, FREE, List.of(bytes(name), bytes(holder)));
    }
}
