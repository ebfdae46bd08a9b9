package io.reactivelock.fencing.internal.fence;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.session.Reply;
import io.reactivelock.fencing.internal.session.Sql;
import io.reactivelock.fencing.internal.session.SqlSession;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Derives a guarded transaction's idle timeout from its lease, and delays that timeout for a healthy holder. The
 * dialects create one for a check or a write. Only PostgreSQL sends its statements, which start on the parallel
 * scheduler. (E13)
 *
 * <p>A paused holder keeps the fence's row locked, so the server must terminate its idle session. A healthy holder that
 * waits for another service is just as idle. It therefore sends a small statement from time to time, but only while its
 * lease is valid, and for at most the {@code idleInTransactionTimeout}.
 *
 * @param limit how long an idle holder may block its successor. That is the time that its lease had left, raised to a
 *     second and then capped at the configured idle timeout. Without a known lease, it is that timeout
 * @param count the maximum number of keep-alives; 0 if the limit is the configured idle timeout
 * @param remaining the time that the lease has left
 */
public record KeepAlive(Duration limit, long count, Supplier<Duration> remaining) {
    /** Garbage collection or a slow network can cause shorter gaps, so they do not count as a pause. */
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private static final int COUNT_WITHIN_LIMIT = 3;

    /**
     * Returns the timer for {@link #start}, which the transactions of a guard share. Its length is below the shortest
     * interval of keep-alives, and most transactions end within it.
     */
    public static ReplyTimeouts newTimer() {
        return new ReplyTimeouts(Duration.ofMillis(250));
    }

    /**
     * Returns the keep-alive for the lease that expires first among those of the tokens. If none of their leases is
     * known, the result sends nothing and keeps the configured idle timeout.
     */
    public static KeepAlive of(ContextView context, Collection<FencingToken> tokens, FencingGuardOptions options) {
        Supplier<Duration> first = options::idleInTransactionTimeout;
        for (FencingToken token : tokens) {
            Supplier<Duration> lease =
                    leaseOf(context, token).map(KeepAlive::remainingOf).orElse(null);
            if (lease != null && lease.get().compareTo(first.get()) < 0) {
                first = lease;
            }
        }
        return of(first, options.idleInTransactionTimeout());
    }

    static KeepAlive of(Supplier<Duration> remaining, Duration longest) {
        Duration left = remaining.get();
        Duration limit = left.compareTo(SHORTEST) < 0 ? SHORTEST : left;
        return limit.compareTo(longest) < 0
                ? new KeepAlive(limit, longest.toNanos() / (limit.toNanos() / COUNT_WITHIN_LIMIT), remaining)
                : new KeepAlive(longest, 0, remaining);
    }

    /** Finds the lease of a token in a Context. A token for any resource can only belong to the innermost one. */
    public static Optional<Lease> leaseOf(ContextView context, FencingToken token) {
        String lock = token.lock();
        return (lock == null ? Lease.current(context) : Lease.current(context, lock))
                .filter(lease -> lease.token().holder().equals(token.holder()));
    }

    /** References the lease weakly, so that an abandoned one is collected and stops renewing. (C9) */
    private static Supplier<Duration> remainingOf(Lease lease) {
        WeakReference<Lease> reference = new WeakReference<>(lease);
        return () -> {
            Lease held = reference.get();
            return held == null ? Duration.ZERO : held.remaining();
        };
    }

    /**
     * Sends keep-alives while the lease is valid and the transaction is open, up to their {@link #count}. They have no
     * reply timeout, because they queue behind the work's statements, and {@code cache()} lets one that is in flight
     * finish after disposal.
     *
     * @param isOpen tells from a reply to {@code sql} whether the transaction is still open
     */
    public Disposable start(ReplyTimeouts timer, SqlSession<?> session, String sql, Predicate<Reply> isOpen) {
        if (count == 0) {
            return () -> {};
        }
        Mono<Reply> request = session.whileInTransaction(Sql.of(sql));
        Duration interval = limit.dividedBy(COUNT_WITHIN_LIMIT);
        return timer.startLater(() -> Flux.interval(interval.minus(timer.length()), interval)
                .take(count)
                .onBackpressureDrop()
                .takeWhile(tick -> !remaining.get().isZero())
                .concatMap(tick -> request.filter(isOpen).hasElement().cache())
                .takeWhile(Boolean::booleanValue)
                // the connection is closed or its transaction has failed, and its user gets that error
                .onErrorComplete()
                .subscribe());
    }
}
