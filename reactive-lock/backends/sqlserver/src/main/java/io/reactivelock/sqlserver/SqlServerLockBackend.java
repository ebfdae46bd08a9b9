package io.reactivelock.sqlserver;

import static io.reactivelock.sql.internal.SqlValues.bytes;
import static io.reactivelock.sql.internal.SqlValues.holder;
import static io.reactivelock.sql.internal.SqlValues.value;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.Statement;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockDirectory;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.sql.internal.SqlServerConnections;
import io.reactivelock.sql.internal.SqlServerFailure;
import io.reactivelock.sql.internal.SqlValues;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A lock backend for SQL Server 2016 or newer, using R2DBC. <b>Its SQL has not run on a server yet</b>: the tests run
 * the driver on scripted replies.
 *
 * <pre>{@code
 * SqlServerLockBackend backend = SqlServerLockBackend.create(pool);
 * backend.createSchema().block(); // once
 * LockClient locks = LockClient.create(backend);
 * }</pre>
 *
 * <p>A lock is a row that expires by the server's clock. It keeps no transaction or application lock open. Each
 * statement borrows a connection, which must be in auto-commit mode. Leases last at most 24 days, and waiters poll.
 *
 * <p>A failover to an asynchronous replica can grant a lock twice. The backend replaces connections to a read-only or
 * silent server.
 *
 * <p>Thread-safe. The backend does not close the pool. See {@code docs/stores/others.md} for timeouts and permissions.
 */
public final class SqlServerLockBackend implements LockBackend {
    /** {@code DATEADD} takes an int, which holds just under 25 days in milliseconds. */
    private static final LeaseTimes LEASE_TIMES =
            new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(24), Duration.ofMillis(1));

    /** Each renewal has three parameters, and the server accepts 2,100 per statement. */
    private static final int RENEWALS_AT_A_TIME = 500;

    private static final int SINGLE_RENEWALS_AT_A_TIME = 4;

    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

    private final SqlServerConnections connections;

    SqlServerLockBackend(ConnectionFactory pool, Duration replyTimeout, Duration connectTimeout) {
        this.connections = new SqlServerConnections(pool, LOCK_TIMEOUT, replyTimeout, connectTimeout);
    }

    /**
     * Creates a backend on the given pool.
     *
     * @param pool a pool of connections in auto-commit mode; the backend does not close it
     * @return the backend
     */
    public static SqlServerLockBackend create(ConnectionFactory pool) {
        return new SqlServerLockBackend(pool, REPLY_TIMEOUT, CONNECT_TIMEOUT);
    }

    /**
     * Creates the table {@code reactive_lock} in the user's default schema, if it is missing.
     *
     * @return a Mono that completes when the table exists
     */
    public Mono<Void> createSchema() {
        return connections.createTable(LockSql.CREATE).onErrorMap(e -> SqlServerErrors.of("schema", e));
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return take(LockSql.TAKE, command)
                .switchIfEmpty(Mono.defer(() -> look(command.name())))
                .switchIfEmpty(Mono.defer(() -> take(LockSql.TAKE_FIRST, command)))
                .onErrorResume(SqlServerFailure::isDuplicateKey, e -> Mono.empty())
                .defaultIfEmpty(new Busy(null)); // another client inserted the row first
    }

    private Mono<AttemptResult> take(String sql, AcquireCommand command) {
        Map<String, Object> values = Map.of(
                "name", bytes(command.name()),
                "holder", bytes(command.holder()),
                "above", command.tokenAbove(),
                "millis", millis(command.leaseTime()));
        return send(command.name(), sql, values, row -> value(row, 0, Long.class))
                .next()
                .map(token -> new Granted(token, 1, false, LEASE_TIMES.roundUp(command.leaseTime())));
    }

    private Mono<AttemptResult> look(String name) {
        return send(name, LockSql.LOOK, Map.of("name", bytes(name)), row -> value(row, 0, Long.class))
                .next()
                .map(millis -> new Busy(Duration.ofMillis(Math.max(1, millis))));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return Flux.fromIterable(renewals).buffer(RENEWALS_AT_A_TIME).concatMapDelayError(this::renewBatch);
    }

    /**
     * One locked row fails the whole statement. Each lease then gets its own, so that it shares no other's fate.
     * Some run at once, because one of them will wait for that row again. (B8)
     */
    private Flux<RenewalResult> renewBatch(List<Renewal> due) {
        return renewTogether(due)
                .onErrorResume(
                        e -> due.size() > 1 && SqlServerFailure.isLockTimeout(e.getCause()),
                        e -> Flux.fromIterable(due)
                                .flatMapDelayError(one -> renewTogether(List.of(one)), SINGLE_RENEWALS_AT_A_TIME, 1)
                                .onErrorMap(
                                        all -> Exceptions.unwrapMultiple(all).get(0)));
    }

    private Flux<RenewalResult> renewTogether(List<Renewal> due) {
        Map<String, Object> values = new HashMap<>();
        for (int i = 0; i < due.size(); i++) {
            Renewal renewal = due.get(i);
            values.put("name" + i, bytes(renewal.name()));
            values.put("holder" + i, bytes(renewal.holder()));
            values.put("millis" + i, millis(renewal.leaseTime()));
        }
        Function<Row, Holder> read = row -> holder(value(row, 0, ByteBuffer.class));
        return send(due.get(0).name(), LockSql.renew(due.size()), values, read)
                .collect(Collectors.toSet())
                .flatMapIterable(held ->
                        due.stream().map(renewal -> result(renewal, held)).toList());
    }

    private static RenewalResult result(Renewal renewal, Set<Holder> held) {
        return held.contains(renewal.holder())
                ? new RenewalResult.Renewed(renewal.holder(), LEASE_TIMES.roundUp(renewal.leaseTime()))
                : new RenewalResult.Lost(renewal.holder());
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return send(name, LockSql.RELEASE, Map.of("name", bytes(name), "holder", bytes(holder)), row -> true)
                .hasElements();
    }

    @Override
    public Mono<Boolean> forgetUnused(String prefix, Duration unused) {
        Map<String, Object> values = Map.of(
                "first", LockSql.lowestFrom(prefix),
                "below", SqlValues.prefixUpperBound(prefix),
                "micros", TimeUnit.MICROSECONDS.convert(unused));
        return send("", LockSql.FORGET, values, row -> true).count().map(rows -> rows == LockSql.FORGOTTEN_PER_STEP);
    }

    /** Binds the values in the order of their names, so that the server sees one form of each statement. */
    <T> Flux<T> send(String lockName, String sql, Map<String, Object> values, Function<Row, T> read) {
        UnaryOperator<Statement> bind = statement -> {
            new TreeMap<>(values).forEach(statement::bind);
            return statement;
        };
        return connections
                .send(sql, bind, read)
                .onErrorMap(e -> !SqlServerFailure.isDuplicateKey(e), e -> SqlServerErrors.of(lockName, e));
    }

    private static int millis(Duration leaseTime) {
        return (int) LEASE_TIMES.roundUp(leaseTime).toMillis();
    }

    /**
     * Returns the guarantee when servers fail. A failover to a replica in asynchronous commit mode can lose a grant.
     *
     * @return {@link Consistency#FAILOVER_CAN_GRANT_TWICE}
     */
    @Override
    public Consistency consistency() {
        return Consistency.FAILOVER_CAN_GRANT_TWICE;
    }

    @Override
    public Optional<LockDirectory> directory() {
        return Optional.of(new SqlServerDirectory(this));
    }

    @Override
    public LeaseTimes leaseTimes() {
        return LEASE_TIMES;
    }

    @Override
    public Mono<Void> ping() {
        return connections.execute("SELECT 1").onErrorMap(e -> SqlServerErrors.of("ping", e));
    }

    /** Does nothing, because the caller owns the pool. */
    @Override
    public Mono<Void> close() {
        return Mono.empty();
    }
}
