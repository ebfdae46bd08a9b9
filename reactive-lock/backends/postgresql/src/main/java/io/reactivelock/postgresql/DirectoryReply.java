package io.reactivelock.postgresql;

import static io.reactivelock.sql.internal.SqlValues.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Readable;
import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.sql.internal.SqlValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The reply to a read of {@link DirectorySql}.
 *
 * @param hasEndless whether the page omits a row that was edited to never expire
 */
record DirectoryReply(ListedPage page, boolean hasEndless) {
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
        Map<String, List<String[]>> byName = new LinkedHashMap<>();
        boolean hasEndless = false;
        String entries = value(row, 3, String.class);
        for (String text : entries.isEmpty() ? new String[0] : entries.split(",", -1)) {
            String[] entry = text.split(" ", NAME + 1);
            if (entry[ENDS].isEmpty()) {
                hasEndless = true;
            } else {
                byName.computeIfAbsent(entry[NAME], name -> new ArrayList<>()).add(entry);
            }
        }
        List<ListedLock> locks =
                byName.values().stream().map(each -> lock(each, now)).toList();
        return new DirectoryReply(new ListedPage(locks, row.get(1, String.class)), hasEndless);
    }

    private static ListedLock lock(List<String[]> entries, long now) {
        List<ListedHold> holds = new ArrayList<>();
        List<ListedWaiter> waiters = new ArrayList<>();
        long waiting = 0;
        for (String[] entry : entries) {
            Holder holder = LockCalls.holder(UUID.fromString(entry[HOLDER]));
            if (entry[TOKEN].isEmpty()) {
                waiting = Long.parseLong(entry[WAITING]);
                waiters.add(new ListedWaiter(holder, null));
            } else {
                holds.add(hold(holder, entry, now));
            }
        }
        String[] first = entries.get(0);
        String name = new String(HexFormat.of().parseHex(first[NAME]), UTF_8);
        return new ListedLock(name, Integer.parseInt(first[LIMIT]), holds, waiting, waiters);
    }

    private static ListedHold hold(Holder holder, String[] entry, long now) {
        long token = Long.parseLong(entry[TOKEN]);
        long highest = token + (Integer.parseInt(entry[TOKENS]) - 1);
        Duration remaining = SqlValues.micros(Long.parseLong(entry[ENDS]) - now);
        // The first token is the time of the grant, unless an earlier token or a fence was ahead of the clock.
        Duration heldFor = token <= now ? SqlValues.micros(now - token) : null;
        return new ListedHold(holder, Integer.parseInt(entry[PERMITS]), highest, remaining, heldFor);
    }
}
