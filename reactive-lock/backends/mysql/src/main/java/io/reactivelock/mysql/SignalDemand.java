package io.reactivelock.mysql;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.reactivelock.Holder;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/** The waiters and leases of one backend, for which a signal can arrive. Each expires with its row. Thread-safe. */
final class SignalDemand {
    /** The server drops a waiter after so many missed checks. */
    private static final int MISSED_CHECKS = 3;

    private final Map<Holder, Entry> entries = new ConcurrentHashMap<>();
    private volatile @Nullable Watch watch;

    /** The urgency of a signal, in rising order. */
    enum Level {
        NONE,
        /** A lease can be revoked. */
        LEASE,
        /** A waiter can get a hand-off. */
        WAITER
    }

    private record Entry(Level level, long end) {}

    private record Watch(Level above, Sinks.Empty<Void> risen) {}

    /** Notes the reply to an attempt. A grant has several tokens only while this client has further waiters. */
    void attempted(Holder holder, AttemptResult reply) {
        if (reply instanceof AttemptResult.Queued queued) {
            add(holder, entry(Level.WAITER, queued.checkAfter().multipliedBy(MISSED_CHECKS)));
        } else if (reply instanceof AttemptResult.Granted grant) {
            add(holder, entry(grant.tokens() > 1 ? Level.WAITER : Level.LEASE, grant.leaseTime()));
        }
    }

    /** Notes a renewal, unless a release has overtaken its reply. */
    void renewed(RenewalResult result) {
        entries.computeIfPresent(
                result.holder(),
                (holder, before) ->
                        result instanceof RenewalResult.Renewed lease ? entry(Level.LEASE, lease.leaseTime()) : null);
    }

    void ended(Holder holder) {
        entries.remove(holder);
    }

    Level level() {
        long now = now();
        entries.values().removeIf(entry -> now - entry.end() > 0);
        return entries.values().stream()
                .map(Entry::level)
                .max(Comparator.naturalOrder())
                .orElse(Level.NONE);
    }

    /** Completes when the level has risen above this one. Serves one listener at a time. */
    Mono<Void> above(Level level) {
        return Mono.defer(() -> {
            Watch next = new Watch(level, Sinks.empty());
            watch = next;
            return level().compareTo(level) > 0 ? Mono.empty() : next.risen().asMono();
        });
    }

    private void add(Holder holder, Entry entry) {
        entries.put(holder, entry);
        Watch current = watch;
        if (current != null && entry.level().compareTo(current.above()) > 0) {
            current.risen().tryEmitEmpty();
        }
    }

    private static Entry entry(Level level, Duration time) {
        return new Entry(level, now() + NANOSECONDS.convert(time));
    }

    private static long now() {
        return Schedulers.parallel().now(NANOSECONDS);
    }
}
