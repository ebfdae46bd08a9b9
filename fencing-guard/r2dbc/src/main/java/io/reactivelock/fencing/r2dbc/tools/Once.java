package io.reactivelock.fencing.r2dbc.tools;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.CheckReturnValue;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import java.time.Duration;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/**
 * A runner for work that must take effect only once, such as a redelivered message or a retried request. The operation
 * id is stored in the work's transaction, so both commit or neither does. A retry waits for a running first attempt,
 * and runs the work only if that attempt failed.
 *
 * <p>The ids are in the table {@code fencing_guard_operation}, which {@link
 * io.reactivelock.fencing.r2dbc.R2dbcFencingGuard#createSchema} creates. The guard's {@code writeOnce} shares these
 * ids, with its resource as the consumer.
 *
 * <p>Each subscription is a separate call. Errors of the work pass through, and other database failures signal
 * {@link FencingGuardException}. If the wait for the first attempt exceeds {@link #maxWait}, the exception is transient
 * and {@link FencingGuardException#isStillRunning()} is true. Retry after an unknown outcome. Results arrive on the
 * driver's threads. Immutable and thread-safe.
 */
@CheckReturnValue
public final class Once {
    private final SqlOnce<Connection> once;

    private Once(SqlOnce<Connection> once) {
        this.once = once;
    }

    /**
     * Creates an instance for a consumer, with the default options.
     *
     * @param pool the source of connections; the caller remains responsible for closing it
     * @param consumer the scope of the operation ids: 1 to 512 characters, the same in every instance of the service
     * @return a new instance
     */
    public static Once create(ConnectionFactory pool, String consumer) {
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
    public static Once create(ConnectionFactory pool, String consumer, FencingGuardOptions options) {
        return new Once(new SqlOnce<>(R2dbcPool.runner(pool, options), consumer, false));
    }

    /**
     * Sets how long a call waits for a running attempt with the same operation id. The default is {@link
     * FencingGuardOptions#lockTimeout()}. The work's own lock waits do not change. MySQL rounds up to whole seconds.
     *
     * @param value at least 1 ms, and shorter than {@link FencingGuardOptions#replyTimeout()}
     * @return a changed copy
     */
    public Once maxWait(Duration value) {
        return new Once(once.maxWait(value));
    }

    /**
     * Sets the length of the longest result that {@code remember} stores. The default is
     * {@link FenceLimits#MAX_RESULT}. A longer result signals {@link IllegalArgumentException}, and a result that its
     * column cannot hold fails the call too. On MySQL, the column holds 65,535 bytes of UTF-8 unless you change its
     * type to MEDIUMTEXT.
     *
     * @param value from 1 to 8,000,000 characters
     * @return a changed copy
     */
    public Once maxResult(int value) {
        return new Once(once.maxResult(value));
    }

    /**
     * Runs the work in a new transaction at READ COMMITTED, unless the operation is already done.
     *
     * <p>Emits the work's first value after the commit, or completes empty if the work was empty. If the operation is
     * already done, it completes empty without calling the work. An error of the work rolls back and passes through, so
     * a retry runs the work again. A cancel stops the running statement on the server and rolls back. It cannot stop a
     * commit.
     *
     * @param operation the operation id, such as a message id: 1 to 512 characters, the same for each retry
     * @param work runs statements on the connection, which ends with the work
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Mono<T> run(String operation, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return once.run(operation, work);
    }

    /**
     * Runs the work like {@link #run(String, Function)}, but in the caller's transaction. The operation is done when
     * that transaction commits. Roll back after any error. PostgreSQL aborts the transaction after a database error,
     * but MySQL would commit the id without the work.
     *
     * <p>On MySQL, a first attempt that rolls back can end all waiting attempts but one with a transient deadlock.
     *
     * @param connection a connection with an open transaction
     * @param operation the operation id
     * @param work runs statements on the connection
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Mono<T> run(
            Connection connection,
            String operation,
            Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return once.run(connection, operation, work);
    }

    /**
     * Runs the work like {@link #run(String, Function)}, stores its value, and emits that value again for each retry. A
     * retry completes empty if no value was stored, as after empty work or {@code run}.
     *
     * @param operation the operation id
     * @param work runs statements on the connection, and emits up to {@link #maxResult} characters
     * @return the work's value, from this call or from the call that ran the work
     */
    public Mono<String> remember(String operation, Function<? super Connection, ? extends Publisher<String>> work) {
        return once.remember(operation, work);
    }

    /**
     * Runs the work like {@link #remember(String, Function)}, but in the caller's transaction.
     *
     * @param connection a connection with an open transaction
     * @param operation the operation id
     * @param work runs statements on the connection
     * @return the work's value, from this call or from the call that ran the work
     */
    public Mono<String> remember(
            Connection connection, String operation, Function<? super Connection, ? extends Publisher<String>> work) {
        return once.remember(connection, operation, work);
    }

    /**
     * Deletes the old operation ids of all consumers, 1,000 per transaction. Call it periodically, with an age that no
     * retry can reach, because an operation runs again once its id is deleted. Concurrent calls share the work. A
     * cancel takes effect between two transactions.
     *
     * @param age at least 1 second
     * @return the number of deleted ids
     */
    public Mono<Long> forgetAllConsumers(Duration age) {
        return once.forgetAllConsumers(age);
    }

    /**
     * Deletes like {@link #forgetAllConsumers}, but only the ids of this consumer.
     *
     * @param age at least 1 second
     * @return the number of deleted ids
     */
    public Mono<Long> forgetOwn(Duration age) {
        return once.forgetOwn(age);
    }
}
