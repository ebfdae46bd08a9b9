package io.reactivelock.sql.internal;

import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A row of a lock directory on PostgreSQL or MySQL: a hold, a waiter, or with neither a row that was edited to never
 * expire.
 *
 * @param waiting the length of a waiter's queue
 */
public record DirectoryEntry(
        String name,
        int limit,
        @Nullable ListedHold hold,
        @Nullable ListedWaiter waiter,
        long waiting) {
    /** Describes a grant from its first token. Both moments are readings of the server's clock, in microseconds. */
    public static ListedHold grant(Holder holder, int permits, long token, long tokens, long ends, long now) {
        // The first token is the time of the grant, unless an earlier token or a fence was ahead of the clock.
        Duration heldFor = token <= now ? SqlValues.micros(now - token) : null;
        return new ListedHold(holder, permits, token + (tokens - 1), SqlValues.micros(ends - now), heldFor);
    }

    private boolean isEndless() {
        return hold == null && waiter == null;
    }

    /** Emits the lock that has all of these entries, or fails if its row is endless. */
    public static Mono<ListedLock> inspect(String name, List<DirectoryEntry> entries) {
        return entries.stream().anyMatch(DirectoryEntry::isEndless)
                ? Mono.error(SqlLockErrors.endless(name))
                : Mono.justOrEmpty(locks(entries).stream().findFirst());
    }

    /** Joins the entries of each name, and omits endless rows. */
    public static List<ListedLock> locks(List<DirectoryEntry> entries) {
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
