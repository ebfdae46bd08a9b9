package io.reactivelock.mysql;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.LossSignals;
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
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A lock backend for MySQL 8.0.29 and MariaDB 10.11 or newer, using R2DBC. Add the driver r2dbc-mariadb or r2dbc-mysql;
 * each works with both servers.
 *
 * <pre>{@code
 * MySqlLockBackend backend = MySqlLockBackend.create(pool);
 * backend.createSchema().block(); // or use a migration tool
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>Create the first backend of a JVM where blocking is allowed. Each call borrows a pooled connection for one
 * statement. Renewals and signals each use one dedicated connection, opened on first use. Connections that reject
 * writes or stay silent are replaced.
 *
 * <p>Results arrive on the driver's threads, and signals on Reactor's parallel scheduler; do not block them. This class
 * is thread-safe.
 *
 * <p>{@linkplain Consistency#FAILOVER_CAN_GRANT_TWICE A failover can grant a lock twice}. Protect your data with a
 * fencing guard.
 *
 * <p>{@link #close()} closes the dedicated connections. Your pool stays open.
 *
 * <p>See {@code docs/stores/mysql.md} for stored data, permissions, limits and proxies.
 */
public final class MySqlLockBackend implements LockBackend, WaitQueue {
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(365), Duration.ofMillis(1));

    private static final int CLEANED_PER_CALL = 10_000;

    private final ConnectionFactory pool;
    private final ConnectionFactory direct;
    private final BackendTimes times;
    private final boolean polls;
    final MySqlConnections connections;
    private final HandOffClaimer claimer;
    final Doorbell doorbell;
    private final BatchRenewal renewal;

    /** Created with the backend, because the first use of {@link MySqlSchema} blocks. (G1) */
    private final Mono<Void> createSchema;

    /** The names that were recently held by another client or had waiters. A plain statement would miss them. */
    private final RecentNames contended = new RecentNames();

    /** The names that this client has recently released. Such a lock probably has a row. */
    private final RecentNames freed = new RecentNames();

    private MySqlLockBackend(ConnectionFactory pool, ConnectionFactory direct, BackendTimes times, boolean polls) {
        this.pool = pool;
        this.direct = direct;
        this.times = times;
        this.polls = polls;
        this.createSchema = MySqlSchema.create(pool, times.replyTimeout());
        this.connections = new MySqlConnections(pool, direct, times.replyTimeout());
        this.claimer = new HandOffClaimer(connections, times.claimTime());
        this.doorbell = new Doorbell(direct, times, polls);
        this.renewal = new BatchRenewal(connections, doorbell, "reactive_lock", "held_until", "TRUE");
    }

    /**
     * Creates a backend on your pool. The dedicated connections come from the factory that the pool wraps. The first
     * call in a JVM blocks, because it reads SQL from the class path.
     *
     * @param pool a connection pool, or a plain factory, which then connects for every call; the backend never closes
     *     it
     * @return the backend
     */
    public static MySqlLockBackend create(ConnectionFactory pool) {
        return create(pool, PooledConnections.unpooled(Objects.requireNonNull(pool, "pool")));
    }

    /**
     * Creates a backend on your pool, with a separate factory for renewals and signals. Use that factory to bypass a
     * proxy that shares sessions. Or give it its own event loops, so that work that blocks a driver thread cannot delay
     * renewals.
     *
     * @param pool the connection pool; the backend never closes it
     * @param direct opens the dedicated connections, as the pool's user; must not be a pool, and is never closed by the
     *     backend
     * @return the backend
     */
    public static MySqlLockBackend create(ConnectionFactory pool, ConnectionFactory direct) {
        return new MySqlLockBackend(
                Objects.requireNonNull(pool, "pool"),
                Objects.requireNonNull(direct, "direct"),
                BackendTimes.DEFAULT,
                false);
    }

    /**
     * Sets the time that a waiter has to claim a lock after a hand-off. A dead waiter delays the queue by this time. A
     * shorter lease time replaces it.
     *
     * <p>Choose a time well above a round trip plus garbage collection pauses. A waiter that claims too late loses the
     * hand-off and asks again.
     *
     * @param value 10 ms to 1 minute, in whole milliseconds; default 1 s
     * @return a copy with its own dedicated connections; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public MySqlLockBackend claimTime(Duration value) {
        return new MySqlLockBackend(pool, direct, times.withClaimTime(value), polls);
    }

    /**
     * Sets how long a statement waits for a connection, and then for the reply. A connection that has not replied
     * within this time is closed.
     *
     * <p>Choose less than a third of your lease times, so that a renewal on a lost connection is retried in time.
     *
     * @param value 1 ms to 1 day; default 5 s
     * @return a copy with its own dedicated connections; use it instead of this backend
     * @throws IllegalArgumentException if the value is out of range
     */
    public MySqlLockBackend replyTimeout(Duration value) {
        return new MySqlLockBackend(pool, direct, times.withReplyTimeout(value), polls);
    }

    /**
     * Sets whether the client polls for its signals. By default, a client with waiters sleeps in a statement, and a
     * release ends that sleep with {@code KILL QUERY}. A polling client never sleeps in the server, and takes no
     * user-level lock. While it has waiters, it sends up to eight short statements per claim time, and a hand-off takes
     * up to that interval longer. Clients of both kinds can share locks.
     *
     * @param value whether to poll; default false
     * @return a copy with its own dedicated connections; use it instead of this backend
     */
    public MySqlLockBackend polling(boolean value) {
        return new MySqlLockBackend(pool, direct, times, value);
    }

    /**
     * Creates missing tables and procedures. The call changes no lock and is idempotent, even if several processes run
     * it at once. Migration tools can run the same SQL from the resources in {@code io/reactivelock/mysql}.
     *
     * @return a Mono that completes when the schema is ready, or fails with a
     *     {@link io.reactivelock.LockBackendException}
     */
    public Mono<Void> createSchema() {
        return createSchema;
    }

    /**
     * Deletes the rows of up to 10,000 lock names that have not been used for the given time, and the rows that dead
     * clients have left. An active client does this by itself, an hour after the last use.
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
        return connections
                .onPool(MySqlNotes.clean(age, CLEANED_PER_CALL))
                .then(connections.onPool(MySqlPermits.clean(age, CLEANED_PER_CALL)))
                .then(connections.onlyRow(LockCalls.clean(age, CLEANED_PER_CALL)));
    }

    @Override
    public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        return prefix.isEmpty()
                ? clean(unused).flatMap(rows -> rows == CLEANED_PER_CALL ? Mono.just(true) : hasPermitBacklog(unused))
                : UnusedRows.delete(connections, prefix, unused);
    }

    /** Emits whether a full batch of unused permit names remains. A smaller number waits for the next sweep. */
    private Mono<Boolean> hasPermitBacklog(Duration unused) {
        return connections
                .onPool(MySqlPermits.findUnused(unused, CLEANED_PER_CALL))
                .map(rows -> !rows.isEmpty());
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return attempt(command, Duration.ZERO);
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return attempt(command, checkInterval);
    }

    /** Calls the procedure, unless the lock is probably free and the plain statement takes it. */
    private Mono<AttemptResult> attempt(AcquireCommand command, Duration checkInterval) {
        return Mono.defer(() -> {
                    boolean hasRow = freed.remove(command.name());
                    if (contended.remove(command.name()) || !hasRow || !FreeLockCalls.isUsual(command)) {
                        return acquire(command, checkInterval);
                    }
                    return connections
                            .onPool(FreeLockCalls.take(command, doorbell.client()))
                            .flatMap(tokens -> tokens.isEmpty() || tokens.get(0) == 0
                                    ? acquire(command, checkInterval)
                                    : Mono.just(
                                            new AttemptResult.Granted(tokens.get(0), 1, false, command.leaseTime())));
                })
                .doOnNext(reply -> doorbell.demand.attempted(command.holder(), reply));
    }

    private Mono<AttemptResult> acquire(AcquireCommand command, Duration checkInterval) {
        return callProcedure(LockCalls.ACQUIRE, List.of(command.tokens()), command, checkInterval)
                .doOnError(e -> contended.add(command.name())) // the next attempt may have to confirm a hand-off
                .doOnNext(result -> {
                    if (!(result instanceof AttemptResult.Granted grant) || grant.contended()) {
                        contended.add(command.name());
                    }
                });
    }

    /** Sends an attempt for a lock or for permits. Only one that joins the queue can have to confirm a hand-off. */
    Mono<AttemptResult> callProcedure(String sql, List<Integer> amounts, AcquireCommand command, Duration interval) {
        Duration claimTime = times.claimTimeFor(command.leaseTime());
        MySqlCall<AttemptResult> call =
                LockCalls.acquire(sql, amounts, command, doorbell.heardIn(interval), doorbell.client(), claimTime);
        return interval.isZero()
                ? connections.onlyRow(call)
                : MySqlConnections.onlyRow(call, claimer.enqueue(command.holder(), call));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return renewal.renew(renewals).doOnNext(doorbell.demand::renewed);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return Mono.defer(() -> {
            doorbell.demand.ended(holder);
            freed.add(name);
            return contended.remove(name)
                    ? handOff(name, holder)
                    : connections
                            .onlyRow(FreeLockCalls.free(name, holder))
                            .flatMap(count -> count == 1 ? Mono.just(true) : handOff(name, holder));
        });
    }

    private Mono<Boolean> handOff(String name, Holder holder) {
        return connections.onlyRow(LockCalls.release(name, holder)).map(released -> {
            if (released.contended()) {
                contended.add(name);
            }
            return released.held();
        });
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return connections
                .onlyRow(LockCalls.leave(name, holder))
                .doFirst(() -> doorbell.demand.ended(holder))
                .then();
    }

    @Override
    public Flux<WaitSignal> signals() {
        return doorbell.signals().doOnNext(claimer::onSignal);
    }

    @Override
    public Optional<LossSignals> lossSignals() {
        return Optional.of(doorbell);
    }

    @Override
    public Optional<LockNotes> notes() {
        return Optional.of(new MySqlNotes(connections));
    }

    @Override
    public Optional<LockBackend> permits() {
        return Optional.of(new MySqlPermits(this));
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(new MySqlDirectory(DirectorySql.LOCKS, connections));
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
        return connections.onlyRow(LockCalls.ping()).then();
    }

    /** Closes the dedicated connections. The pool stays open, and calls that use only the pool keep working. */
    @Override
    public Mono<Void> close() {
        return Mono.when(doorbell.close(), connections.close());
    }
}
