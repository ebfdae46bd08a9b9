package io.reactivelock.postgresql;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.sql.internal.BackendTimes;
import io.reactivelock.sql.internal.HandOffClaimer;
import io.reactivelock.sql.internal.RecentNames;
import io.reactivelock.sql.internal.drivers.PooledConnections;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A lock backend for PostgreSQL 13 or newer, using R2DBC.
 *
 * <pre>{@code
 * PostgresLockBackend backend = PostgresLockBackend.create(pool);
 * backend.createSchema().block(); // or use a migration tool
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>Create the first backend of a JVM where blocking is allowed. Each call borrows a pooled connection for one
 * statement. Renewals and notifications use one dedicated connection, opened on first use. Connections that reject
 * writes or stay silent are replaced.
 *
 * <p>Results arrive on the driver's threads, and hand-offs on Reactor's parallel scheduler; do not block them. This
 * class is thread-safe.
 *
 * <p>{@linkplain Consistency#FAILOVER_CAN_GRANT_TWICE A failover can grant a lock twice}, with a synchronous standby
 * only if the clocks differ. Protect your data with a fencing guard.
 *
 * <p>{@link #close()} closes the dedicated connection. Your pool stays open.
 *
 * <p>See {@code docs/stores/postgresql.md} for stored data, permissions, limits and poolers.
 */
public final class PostgresLockBackend implements LockBackend, WaitQueue {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(365), Duration.ofMillis(1));

    /** Well below the time after which firewalls drop an idle connection. */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(20);

    private static final int CLEANED_PER_CALL = 10_000;

    private final ConnectionFactory pool;

    /** The application's factory for the dedicated connection, if it has given one. */
    private final @Nullable ConnectionFactory direct;

    final BackendTimes times;
    final String channel;
    final PostgresConnections connections;
    private final PostgresSignals signals;
    final HandOffClaimer claimer;
    private final PostgresRenewal renewal;

    /** Created with the backend, because the first use of {@link LockCalls} blocks. (G1) */
    private final SqlCall<Boolean> script = LockCalls.createSchema();

    /** The names that this client has recently released without waiters. Such a lock probably has a free row. */
    private final RecentNames freed = new RecentNames();

    private PostgresLockBackend(ConnectionFactory pool, @Nullable ConnectionFactory direct, BackendTimes times) {
        this.pool = pool;
        this.direct = direct;
        this.times = times;
        this.channel = "reactive_lock_" + UUID.randomUUID().toString().replace("-", "");
        this.connections = newConnections();
        this.signals = new PostgresSignals(connections, channel, direct != null, times.claimTime(), KEEP_ALIVE);
        this.claimer = new HandOffClaimer(connections, times.claimTime());
        this.renewal = new PostgresRenewal(connections, "reactive_lock_renew", "reactive_lock");
    }

    /**
     * Creates a backend on your pool. The dedicated connection comes from the factory that the pool wraps. The first
     * call in a JVM blocks, because it reads SQL from the class path.
     *
     * @param pool a connection pool, or a plain factory, which then connects for every call; the backend never closes
     *     it
     * @return the backend
     */
    public static PostgresLockBackend create(ConnectionFactory pool) {
        return new PostgresLockBackend(Objects.requireNonNull(pool, "pool"), null, BackendTimes.DEFAULT);
    }

    /**
     * Creates a backend on your pool, with a separate factory for renewals and notifications. Use that factory to
     * bypass a pooler, behind which waiters would poll. Or give it its own event loops, so that work that blocks a
     * driver thread cannot delay renewals.
     *
     * @param pool the connection pool; the backend never closes it
     * @param direct opens the dedicated connection, which must keep its session: it leads to the server itself, or to a
     *     pooler in session mode. It must not be a pool, and is never closed by the backend
     * @return the backend
     */
    public static PostgresLockBackend create(ConnectionFactory pool, ConnectionFactory direct) {
        return new PostgresLockBackend(
                Objects.requireNonNull(pool, "pool"), Objects.requireNonNull(direct, "direct"), BackendTimes.DEFAULT);
    }

    /**
     * Sets the time that a waiter has to claim a lock after a hand-off. A dead waiter delays the queue by this time. A
     * shorter lease time replaces it.
     *
     * <p>Choose a time well above a round trip plus garbage collection pauses. A waiter that claims too late loses the
     * hand-off and asks again.
     *
     * @param value 10 ms to 1 minute, in whole milliseconds; default 1 s
     * @return a copy with its own dedicated connection; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public PostgresLockBackend claimTime(Duration value) {
        return new PostgresLockBackend(pool, direct, times.withClaimTime(value));
    }

    /**
     * Sets how long a call waits for a connection, and then for the reply. A connection that has not replied within
     * this time is closed.
     *
     * <p>Choose less than a third of your lease times, so that a renewal on a lost connection is retried in time.
     *
     * @param value 1 ms to 1 day; default 5 s
     * @return a copy with its own dedicated connection; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public PostgresLockBackend replyTimeout(Duration value) {
        return new PostgresLockBackend(pool, direct, times.withReplyTimeout(value));
    }

    /**
     * Creates missing tables and functions, and upgrades an earlier version. The call changes no lock and is
     * idempotent, even if several processes run it at once. Migration tools can run the same SQL from the resource
     * {@code io/reactivelock/postgresql/reactive_lock.sql}.
     *
     * @return a Mono that completes when the schema is ready, or fails with a
     *     {@link io.reactivelock.LockBackendException}
     */
    public Mono<Void> createSchema() {
        // A pooled session may still be in the schema that its last borrower has selected.
        return Mono.usingWhen(
                        Mono.fromSupplier(this::newConnections),
                        own -> own.onDedicated(script),
                        PostgresConnections::close)
                .then();
    }

    private PostgresConnections newConnections() {
        return new PostgresConnections(
                pool, direct == null ? PooledConnections.unpooled(pool) : direct, times.replyTimeout());
    }

    /**
     * Deletes the rows of up to 10,000 lock names that have not been used for the given time. An active client does
     * this by itself, an hour after the last use.
     *
     * <p>The next fencing token of a deleted name comes from the server's clock. Choose a time longer than any backward
     * step of that clock, so that tokens keep rising.
     *
     * @param unused how long a name must have been unused; at least 1 minute
     * @return a Mono that emits the number of deleted lock rows, or fails with a
     *     {@link io.reactivelock.LockBackendException}
     * @throws IllegalArgumentException if the time is shorter than 1 minute or longer than 36,500 days
     */
    public Mono<Long> clean(Duration unused) {
        Duration age = BackendTimes.requireUnused(unused);
        return onlyRow(LockCalls.clean(age, CLEANED_PER_CALL));
    }

    @Override
    public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        Mono<Long> deleted =
                prefix.isEmpty() ? clean(unused) : onlyRow(LockCalls.forget(prefix, unused, CLEANED_PER_CALL));
        return deleted.map(rows -> rows == CLEANED_PER_CALL);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return attempt(command, () -> call(LockCalls.acquire(command, Duration.ZERO, "", Duration.ZERO)));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        Duration claimTime = times.claimTimeFor(command.leaseTime());
        return attempt(
                command,
                () -> claimer.enqueue(
                        command.holder(), LockCalls.acquire(command, heardIn(checkInterval), channel, claimTime)));
    }

    /** Sends the general statement, unless the lock is probably free and the cheapest statement takes it. */
    private Mono<AttemptResult> attempt(AcquireCommand command, Supplier<Mono<List<AttemptResult>>> general) {
        return Mono.defer(() -> freed.remove(command.name()) && LockCalls.isUsual(command)
                        ? call(LockCalls.retake(command))
                                .flatMap(rows -> rows.isEmpty() ? general.get() : Mono.just(rows))
                        : general.get())
                .map(List::getFirst);
    }

    /** Returns the check interval of a waiter, shortened if notifications do not arrive. */
    Duration heardIn(Duration checkInterval) {
        return signals.isDeaf() ? times.polling(checkInterval) : checkInterval;
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return renewal.renew(renewals);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return call(LockCalls.free(name, holder)).flatMap(rows -> {
            if (rows.isEmpty()) {
                return onlyRow(LockCalls.release(name, holder));
            }
            if (rows.get(0)) {
                freed.add(name);
            }
            return Mono.just(true);
        });
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return call(LockCalls.leave(name, holder)).then();
    }

    <T> Mono<T> onlyRow(SqlCall<T> call) {
        return call(call).map(rows -> rows.get(0));
    }

    private <T> Mono<List<T>> call(SqlCall<T> call) {
        return connections.onPool(call);
    }

    @Override
    public Flux<WaitSignal> signals() {
        return signals.signals().doOnNext(claimer::onSignal);
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(new PostgresNotes(connections));
    }

    @Override
    public Optional<LockBackend> permits() {
        return Optional.of(new PostgresPermits(this));
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(new PostgresDirectory(DirectorySql.LOCKS, connections));
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return Optional.of(this);
    }

    @Override
    public Consistency consistency() {
        return Consistency.FAILOVER_CAN_GRANT_TWICE;
    }

    @Override
    public LeaseTimes leaseTimes() {
        return LEASE_TIMES;
    }

    @Override
    public Mono<Void> connect() {
        return connections.onDedicated(LockCalls.ping()).then(ping());
    }

    @Override
    public Mono<Void> ping() {
        return call(LockCalls.ping()).then();
    }

    /** Closes the dedicated connection. The pool stays open, and calls that use only the pool keep working. */
    @Override
    public Mono<Void> close() {
        return connections.close();
    }
}
