package io.reactivelock.postgresql;

import static io.reactivelock.sql.internal.SqlValues.value;
import static java.lang.Long.parseLong;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Readable;
import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.sql.internal.DirectoryEntry;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a read of {@link DirectorySql}.
 *
 * @param next the cursor of the next step, or null after the last
 */
record DirectoryReply(
        List<DirectoryEntry> entries, @Nullable String next) {
    // The fields of an entry. The name is in hexadecimal, because it can contain the separators.
    private static final int ENDS = 0;
    private static final int LIMIT = 1;
    private static final int HOLDER = 2;
    private static final int PERMITS = 3;
    private static final int TOKEN = 4;
    private static final int TOKENS = 5;
    private static final int WAITING = 6;
    private static final int NAME = 7;

    /** Reads the only row, or throws if it comes from a server that rejects writes, and so may be out of date. */
    static DirectoryReply of(Readable row) {
        if (value(row, 0, Boolean.class)) {
            throw PostgresErrors.readOnly();
        }
        long now = value(row, 2, Long.class);
        List<DirectoryEntry> entries = Stream.of(value(row, 3, String.class).split(",", -1))
                .filter(text -> !text.isEmpty())
                .map(text -> entry(text.split(" ", NAME + 1), now))
                .toList();
        return new DirectoryReply(entries, row.get(1, String.class));
    }

    private static DirectoryEntry entry(String[] fields, long now) {
        String name = new String(HexFormat.of().parseHex(fields[NAME]), UTF_8);
        int limit = Integer.parseInt(fields[LIMIT]);
        if (fields[ENDS].isEmpty()) {
            return new DirectoryEntry(name, limit, null, null, 0);
        }
        Holder holder = LockCalls.holder(UUID.fromString(fields[HOLDER]));
        if (fields[TOKEN].isEmpty()) {
            return new DirectoryEntry(name, limit, null, new ListedWaiter(holder, null), parseLong(fields[WAITING]));
        }
        ListedHold hold = DirectoryEntry.grant(
                holder,
                Integer.parseInt(fields[PERMITS]),
                parseLong(fields[TOKEN]),
                parseLong(fields[TOKENS]),
                parseLong(fields[ENDS]),
                now);
        return new DirectoryEntry(name, limit, hold, null, 0);
    }
}
