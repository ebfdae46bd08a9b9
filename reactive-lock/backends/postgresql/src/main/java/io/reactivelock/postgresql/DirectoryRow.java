package io.reactivelock.postgresql;

import static io.reactivelock.postgresql.LockCalls.value;

import io.r2dbc.spi.Readable;
import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedWaiter;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One row of a read of {@link DirectorySql}.
 *
 * @param next the cursor of the next step; the same in all rows
 * @param entry null in the only row of a read that has found nothing
 */
record DirectoryRow(@Nullable String next, @Nullable Entry entry) {
    /** A hold or a waiter of one name. */
    sealed interface Entry {
        String name();
    }

    record Held(String name, int limit, ListedHold hold) implements Entry {}

    record Awaited(String name, int limit, ListedWaiter waiter, long waiting) implements Entry {}

    /** A row that was edited by hand to never expire. */
    record Endless(String name) implements Entry {}

    /** Reads a row, or throws if it comes from a server that rejects writes, and so may be out of date. */
    static DirectoryRow of(Readable row) {
        if (value(row, 0, Boolean.class)) {
            throw PostgresErrors.readOnly();
        }
        String name = row.get(2, String.class);
        return new DirectoryRow(row.get(1, String.class), name == null ? null : entry(name, row));
    }

    private static Entry entry(String name, Readable row) {
        Long ends = row.get(10, Long.class);
        if (ends == null) {
            return new Endless(name);
        }
        int limit = value(row, 3, Integer.class);
        Holder holder = LockCalls.holder(value(row, 4, UUID.class));
        Long token = row.get(6, Long.class);
        if (token == null) {
            return new Awaited(name, limit, new ListedWaiter(holder, null), value(row, 8, Long.class));
        }
        long now = value(row, 9, Long.class);
        // The first token is the time of the grant, unless an earlier token or a fence was ahead of the clock.
        Duration heldFor = token <= now ? LockCalls.micros(now - token) : null;
        long highest = token + (value(row, 7, Integer.class) - 1);
        int permits = value(row, 5, Integer.class);
        return new Held(name, limit, new ListedHold(holder, permits, highest, LockCalls.micros(ends - now), heldFor));
    }
}
