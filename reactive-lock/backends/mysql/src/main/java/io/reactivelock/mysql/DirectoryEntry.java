package io.reactivelock.mysql;

import static io.reactivelock.mysql.MySqlValues.number;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Readable;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@link DirectorySql#entries()}: a hold, a waiter, or with neither a row that was edited to never expire.
 *
 * @param waiting the length of the queue in a waiter's row, or else 0
 */
record DirectoryEntry(
        String name,
        int limit,
        @Nullable ListedHold hold,
        @Nullable ListedWaiter waiter,
        long waiting) {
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
        long now = number(row, NOW);
        long token = number(row, TOKEN);
        // The first token is the time of the grant, unless an earlier token or a fence was ahead of the clock.
        Duration heldFor = token <= now ? SqlValues.micros(now - token) : null;
        return new ListedHold(
                MySqlValues.holder(row, HOLDER),
                Math.toIntExact(number(row, PERMITS)),
                token + (number(row, TOKENS) - 1),
                SqlValues.micros(number(row, ENDS) - now),
                heldFor);
    }

    boolean isEndless() {
        return hold == null && waiter == null;
    }

    /** Joins the entries of each name, and omits endless rows. */
    static List<ListedLock> locks(List<DirectoryEntry> entries) {
        return entries.stream()
                .filter(entry -> !entry.isEndless())
                .collect(Collectors.groupingBy(DirectoryEntry::name, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(DirectoryEntry::lock)
                .toList();
    }

    private static ListedLock lock(List<DirectoryEntry> entries) {
        return new ListedLock(
                entries.get(0).name(),
                entries.get(0).limit(),
                entries.stream()
                        .map(DirectoryEntry::hold)
                        .filter(Objects::nonNull)
                        .toList(),
                entries.stream().mapToLong(DirectoryEntry::waiting).max().orElseThrow(),
                entries.stream()
                        .map(DirectoryEntry::waiter)
                        .filter(Objects::nonNull)
                        .toList());
    }
}
