package io.reactivelock.pgguard;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.call.CallRunner;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.pgguard.internal.ClientInternals;
import io.reactivelock.pgguard.internal.ClientPool;
import io.reactivelock.pgguard.internal.Futures;
import io.reactivelock.vertx.internal.VertxVersion;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import io.vertx.sqlclient.SqlConnection;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/**
 * A runner for work that must take effect only once, such as a redelivered message, on the Vert.x PostgreSQL or MySQL
 * client. The operation id is stored in the work's transaction, so both commit or neither does. A retry waits for a
 * running first attempt, and runs the work only if that attempt failed. Immutable and thread-safe.
 *
 * <pre>{@code
 * VertxOnce once = VertxOnce.create(database, "billing");
 * once.run(order.id(), transaction -> transaction
 *         .preparedQuery("UPDATE account SET balance = balance - $1 WHERE id = $2")
 *         .execute(Tuple.of(order.amount(), 7)));
 * }</pre>
 *
 * <p>The ids are in the table {@code fencing_guard_operation}, which {@link VertxFencingGuard#createSchema} creates.
 * {@code Once} for R2DBC has the same rows, so both can serve one consumer.
 *
 * <p>Calls start at once and cannot be cancelled. The work and the result run on the caller's context. Invalid
 * arguments throw. An error of the work rolls back and passes through, unless the connection was lost. That loss and
 * all other failures are a {@link FencingGuardException}; retry after an unknown outcome.
 *
 * <p>Inside a lock call of a {@link VertxFencingGuard}, the transaction checks that lease before it commits, unless
 * {@link VertxFencingGuard#unchecked} exempts it.
 *
 * <p>The work's connection ends with the work's future, as for {@link VertxFencingGuard#write}.
 */
public final class VertxOnce {
    private final SqlOnce<SqlConnection> once;

    private VertxOnce(SqlOnce<SqlConnection> once) {
        this.once = once;
    }

    /**
     * Creates an instance for a consumer, with the default options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @param consumer the scope of the operation ids: 1 to 512 characters, the same in every instance of the service
     * @return a new instance
     */
    public static VertxOnce create(Pool pool, String consumer) {
        return create(pool, consumer, FencingGuardOptions.defaults());
    }

    /**
     * Creates an instance for a consumer. The first instance of a JVM blocks while it reads its SQL from the class
     * path.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @param consumer the scope of the operation ids: 1 to 512 characters, the same in every instance of the service
     * @param options the timeouts; grants and observer are not used
     * @return a new instance
     */
    public static VertxOnce create(Pool pool, String consumer, FencingGuardOptions options) {
        VertxVersion.require();
        return create(pool, consumer, options, ClientInternals.isMySql(Objects.requireNonNull(pool, "pool")));
    }

    /**
     * Creates an instance on MySQL or MariaDB, for a pool inside a wrapper such as a CDI proxy. {@link #create} cannot
     * see the client behind a wrapper, and assumes PostgreSQL.
     *
     * @param pool the source of connections of the Vert.x MySQL client; the caller remains responsible for closing it
     * @param consumer the scope of the operation ids: 1 to 512 characters, the same in every instance of the service
     * @param options the timeouts; grants and observer are not used
     * @return a new instance
     */
    public static VertxOnce createForMySql(Pool pool, String consumer, FencingGuardOptions options) {
        VertxVersion.require();
        return create(pool, consumer, options, true);
    }

    private static VertxOnce create(Pool pool, String consumer, FencingGuardOptions options, boolean isMySql) {
        return new VertxOnce(new SqlOnce<>(new CallRunner<>(new ClientPool(pool, isMySql), options), consumer, true));
    }

    /**
     * Sets how long a call waits for a running attempt with the same operation id, before it fails with {@link
     * FencingGuardException#isStillRunning()}. The default is {@link FencingGuardOptions#lockTimeout()}. The work's own
     * lock waits do not change. MySQL rounds up to whole seconds.
     *
     * @param value at least 1 ms, and shorter than {@link FencingGuardOptions#replyTimeout()}
     * @return a changed copy
     */
    @CheckReturnValue
    public VertxOnce maxWait(Duration value) {
        return new VertxOnce(once.maxWait(value));
    }

    /**
     * Sets the length of the longest result that {@link #remember} stores. The default is {@link
     * FenceLimits#MAX_RESULT}. A longer result fails the call, and so does a result that its column cannot hold. On
     * MySQL, the column holds 65,535 bytes of UTF-8 unless you change its type to MEDIUMTEXT.
     *
     * @param value from 1 to 8,000,000 characters
     * @return a changed copy
     */
    @CheckReturnValue
    public VertxOnce maxResult(int value) {
        return new VertxOnce(once.maxResult(value));
    }

    /**
     * Runs the work in a new transaction at READ COMMITTED, unless the operation is already done.
     *
     * @param operation the operation id, such as a message id: 1 to 512 characters, the same for each retry
     * @param work runs statements on the connection
     * @param <T> type of the value
     * @return the work's value after the commit, or empty if the operation was already done or the value is null
     */
    public <T> Future<Optional<T>> run(String operation, Function<? super SqlConnection, ? extends Future<T>> work) {
        return underLocks(once.<T>run(operation, Futures.work(work)).singleOptional());
    }

    /**
     * Runs the work like {@link #run}, stores its value, and returns that value again for each retry.
     *
     * @param operation the operation id
     * @param work runs statements on the connection, and returns up to {@link #maxResult} characters
     * @return the work's value, from this call or from the call that ran the work; empty if that value was null
     */
    public Future<Optional<String>> remember(
            String operation, Function<? super SqlConnection, ? extends Future<String>> work) {
        return underLocks(once.remember(operation, Futures.work(work)).singleOptional());
    }

    /**
     * Deletes the old operation ids of all consumers, 1,000 per transaction. Call it periodically, with an age that no
     * retry can reach. Concurrent calls share the work.
     *
     * @param age at least 1 second
     * @return the number of deleted ids
     */
    public Future<Long> forgetAllConsumers(Duration age) {
        return Futures.start(once.forgetAllConsumers(age));
    }

    /**
     * Deletes like {@link #forgetAllConsumers}, but only the ids of this consumer.
     *
     * @param age at least 1 second
     * @return the number of deleted ids
     */
    public Future<Long> forgetOwn(Duration age) {
        return Futures.start(once.forgetOwn(age));
    }

    private static <T> Future<T> underLocks(Mono<T> transaction) {
        return Futures.start(transaction.contextWrite(LockScope.current()::putInto));
    }
}
