package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.CheckReturnValue;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.call.GuardTransaction;
import io.reactivelock.fencing.internal.dialects.Dialects;
import io.reactivelock.fencing.internal.fence.FencedLeases;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Optimistic locking with a version column that rises with every write. A write succeeds only if the row has not
 * changed since the read. Otherwise it starts again after a random delay, unless it runs in the caller's transaction.
 * The caller's SQL must compare and increment the version. Use it for rows that are seldom written concurrently.
 *
 * <p>Each subscription is a separate call. A conflict that is not retried signals {@link VersionConflictException}, and
 * a failed connection or commit of this class's own transaction signals
 * {@link io.reactivelock.fencing.FencingGuardException}. Errors of the caller's SQL pass through unchanged. Results
 * arrive on the driver's threads. Immutable and thread-safe.
 */
@CheckReturnValue
public final class VersionedWrite {
    private final FencedLeases<Connection> leases;
    private final FullJitter backoff;

    private VersionedWrite(FencedLeases<Connection> leases, FullJitter backoff) {
        this.leases = leases;
        this.backoff = backoff;
    }

    /**
     * Creates an instance that makes up to 10 attempts. The bound of the delay grows from 10 ms to 1 s.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @return a new instance
     */
    public static VersionedWrite create(ConnectionFactory pool) {
        return create(pool, FencingGuardOptions.defaults());
    }

    /**
     * Creates an instance like {@link #create(ConnectionFactory)}, with the given options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @param options the reply timeout and the idle-in-transaction timeout; the other options are not used
     * @return a new instance
     */
    public static VersionedWrite create(ConnectionFactory pool, FencingGuardOptions options) {
        return new VersionedWrite(
                Dialects.leases(R2dbcPool.runner(pool, options)),
                new FullJitter(10, Duration.ofMillis(10), Duration.ofSeconds(1)));
    }

    /**
     * Sets the number of attempts and the bound of the random delay between them. The bound doubles from
     * {@code shortest} to {@code longest} (full jitter). With too few attempts, callers see conflicts. With too many,
     * they keep retrying where a lock would serve them in order.
     *
     * @param attempts 1 or more, including the first attempt
     * @param shortest the bound of the first delay, more than 0
     * @param longest the highest bound, at least {@code shortest}
     * @return a changed copy
     */
    public VersionedWrite attempts(int attempts, Duration shortest, Duration longest) {
        if (attempts < 1 || shortest.isZero() || shortest.isNegative() || longest.compareTo(shortest) < 0) {
            throw new IllegalArgumentException("attempts must be 1 or more and 0 < shortest <= longest, but were "
                    + attempts + ", " + Texts.duration(shortest) + " and " + Texts.duration(longest));
        }
        return new VersionedWrite(leases, new FullJitter(attempts, shortest, longest));
    }

    /**
     * Reads, changes and writes a row in a transaction at READ COMMITTED. After a conflict, it retries in a new
     * transaction, and holds no connection during the delay.
     *
     * <p>Emits the changed value after the commit, or completes empty if the row does not exist. Signals
     * {@link VersionConflictException} if the last attempt conflicts, or at once if no row was written although the
     * version is unchanged. A cancel ends the delay, or stops the running statement on the server and rolls back. It
     * does not stop a commit that has begun.
     *
     * @param read emits the row with its version, or completes empty
     * @param change computes the new value for each attempt; must be quick, because the transaction is open
     * @param write writes the new value if the row still has the given version, increments the version, and emits the
     *     number of rows written
     * @param <T> type of the value
     * @return the value that was written
     */
    public <T> Mono<T> write(
            Function<? super Connection, ? extends Publisher<Versioned<T>>> read,
            UnaryOperator<T> change,
            BiFunction<? super Connection, ? super Versioned<T>, ? extends Publisher<Long>> write) {
        return leases.<T>inTransaction("versioned write", connection -> write(connection, read, change, write))
                .retryWhen(backoff.retry());
    }

    /**
     * Makes one attempt of {@link #write(Function, UnaryOperator, BiFunction)} in the caller's transaction. After a
     * conflict, the caller must restart the transaction, because its earlier reads may be stale too. Completes empty if
     * the row does not exist, and neither commits nor rolls back.
     *
     * <p>MySQL's REPEATABLE READ loses no update either. There the conflict reports the version in the transaction's
     * snapshot, unless {@code read} locks the row.
     *
     * @param connection a connection with an open transaction at READ COMMITTED
     * @param read emits the row with its version, or completes empty
     * @param change computes the new value
     * @param write writes the new value if the row still has the given version, increments the version, and emits the
     *     number of rows written
     * @param <T> type of the value
     * @return the value that was written
     */
    public <T> Mono<T> write(
            Connection connection,
            Function<? super Connection, ? extends Publisher<Versioned<T>>> read,
            UnaryOperator<T> change,
            BiFunction<? super Connection, ? super Versioned<T>, ? extends Publisher<Long>> write) {
        // Each read calls the function again, because r2dbc-mariadb 1.4 clears an executed statement's parameters.
        Mono<Versioned<T>> row = Mono.defer(() -> GuardTransaction.<Connection, Versioned<T>>start(connection, read)
                .singleOrEmpty());
        return row.flatMap(found -> writeIfUnchanged(connection, found, change, write)
                .switchIfEmpty(Mono.defer(() -> conflict(found.version(), row))));
    }

    /** Computes, writes and emits the new value, or completes empty if the write reports no affected row. */
    private static <T> Mono<T> writeIfUnchanged(
            Connection connection,
            Versioned<T> found,
            UnaryOperator<T> change,
            BiFunction<? super Connection, ? super Versioned<T>, ? extends Publisher<Long>> write) {
        return GuardTransaction.<Connection, T>start(connection, it -> {
                    T changed = change.apply(found.value());
                    return Flux.from(write.apply(it, new Versioned<>(found.version(), changed)))
                            .reduce(0L, Long::sum)
                            .filter(rows -> rows > 0)
                            .map(rows -> changed);
                })
                .next();
    }

    /** Reads the row again, and fails with a conflict that reports the version of that read. */
    private static <T> Mono<T> conflict(long expected, Mono<Versioned<T>> row) {
        return row.map(Versioned::version)
                .map(now -> new VersionConflictException(expected, now))
                .defaultIfEmpty(new VersionConflictException(expected, null))
                .flatMap(Mono::error);
    }
}
