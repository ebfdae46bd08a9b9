package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.number;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Readable;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.sql.internal.DirectoryEntry;
import java.util.Optional;

/** Reads the rows of {@link DirectorySql#entries()}. */
final class DirectoryRows {
    private static final int WRITABLE = 0;
    private static final int NOW = 1;
    private static final int NAME = 2;
    private static final int LIMIT = 3;
    private static final int HOLDER = 4;
    private static final int PERMITS = 5;
    private static final int TOKEN = 6;
    private static final int TOKENS = 7;
    private static final int ENDS = 8;
    private static final int WAITING = 9;

    private DirectoryRows() {}

    /** Reads a row, or throws if it comes from a server that rejects writes, and so may be out of date. */
    static Optional<DirectoryEntry> of(Readable row) {
        if (number(row, WRITABLE) == 0) {
            throw MySqlErrors.readOnly();
        }
        return Optional.ofNullable(row.get(NAME, byte[].class)).map(name -> of(new String(name, UTF_8), row));
    }

    private static DirectoryEntry of(String name, Readable row) {
        int limit = Math.toIntExact(number(row, LIMIT));
        long waiting = number(row, WAITING);
        if (waiting > 0) {
            return new DirectoryEntry(
                    name, limit, null, new ListedWaiter(MySqlValues.holder(row, HOLDER), null), waiting);
        }
        return new DirectoryEntry(name, limit, number(row, ENDS) > MySqlValues.ENDLESS ? null : hold(row), null, 0);
    }

    private static ListedHold hold(Readable row) {
        return DirectoryEntry.grant(
                MySqlValues.holder(row, HOLDER),
                Math.toIntExact(number(row, PERMITS)),
                number(row, TOKEN),
                number(row, TOKENS),
                number(row, ENDS),
                number(row, NOW));
    }
}
