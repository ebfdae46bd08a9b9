package io.reactivelock.fencing.sqlserver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Statement;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.RecordFencingGuard;
import io.reactivelock.fencing.internal.turns.TurnWork;
import io.reactivelock.sql.internal.SqlServerConnections;
import io.reactivelock.sql.internal.SqlServerFailure;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A fencing guard that rejects writes of stale holders to SQL Server. <b>Its SQL has not run on a server yet</b>: the
 * tests use scripted replies. Each fence is a row of the table {@code fencing_guard}. A write is a transaction that
 * locks this row until the commit.
 *
 * <pre>{@code
 * SqlServerFencingGuard guard = SqlServerFencingGuard.create(pool);
 * guard.createSchema().block(); // once
 * guard.withLock(locks, LockRequest.of("item:42"), lease -> guard.write(connection -> sell(connection))).block();
 * }</pre>
 *
 * <p>There is no {@code writeOnce}: after an unknown outcome, read the data before you repeat a write. The options
 * {@code lockTimeout} and {@code replyTimeout} apply. {@code idleInTransactionTimeout} has no effect, so a holder that
 * pauses inside a write blocks advances until its session ends.
 *
 * <p>Thread-safe. The guard does not close the pool. See {@code docs/fencing-other-stores.md}.
 */
public final class SqlServerFencingGuard extends RecordFencingGuard {
    private static final int MAX_KEY_BYTES = 512;

    private final SqlServerConnections connections;

    private SqlServerFencingGuard(ConnectionFactory pool, FencingGuardOptions options) {
        super(options);
        this.connections =
                new SqlServerConnections(pool, options.lockTimeout(), options.replyTimeout(), options.replyTimeout());
    }

    /**
     * Creates a guard with default options.
     *
     * @param pool a pool of connections in auto-commit mode; the guard does not close it
     * @return the guard
     */
    public static SqlServerFencingGuard create(ConnectionFactory pool) {
        return create(pool, FencingGuardOptions.defaults());
    }

    /**
     * Creates a guard with the given options.
     *
     * @param pool a pool of connections in auto-commit mode; the guard does not close it
     * @param options the timeouts, the number of grants that {@code withLock} tries, and the observer
     * @return the guard
     */
    public static SqlServerFencingGuard create(ConnectionFactory pool, FencingGuardOptions options) {
        return new SqlServerFencingGuard(pool, options);
    }

    /**
     * Creates the table {@code fencing_guard} in the user's default schema, if it is missing.
     *
     * @return a Mono that completes when the table exists
     */
    public Mono<Void> createSchema() {
        return connections.createTable(FenceStatements.CREATE);
    }

    /**
     * Checks the fence and runs the work in one transaction. The holder must have advanced. If the work fails, the
     * transaction rolls back and the error passes through. If the work continues after the server rolled back, as after
     * a deadlock, the write fails and commits nothing.
     *
     * @param resource the name of the guarded data: at most 512 bytes of UTF-8, not ending in NUL
     * @param token the lease's fencing token
     * @param work the statements to run; it must not commit, close the connection or change its auto-commit mode
     * @param <T> the type of the result
     * @return the work's first value, after the commit
     */
    public <T> Mono<T> write(
            String resource, FencingToken token, Function<? super Connection, ? extends Publisher<? extends T>> work) {
        requireKey(resource);
        return guarded(
                resource,
                token,
                connections.use(connection -> new CheckedTransaction(connections, connection, resource)
                        .run(
                                options().lockTimeout(),
                                check(connection, resource, token),
                                TurnWork.stoppable(Flux.<T>defer(() -> Flux.from(work.apply(connection)))
                                        .reduce((first, next) -> first)))));
    }

    /**
     * Calls {@link #write(String, FencingToken, Function)} with the lease in the Reactor Context.
     *
     * @param work the statements to run; it must not commit, close the connection or change its auto-commit mode
     * @param <T> the type of the result
     * @return the work's first value, after the commit
     */
    public <T> Mono<T> write(Function<? super Connection, ? extends Publisher<? extends T>> work) {
        return withCurrentLease(lease -> write(lease.name(), lease.token(), work));
    }

    private Mono<Long> check(Connection connection, String resource, FencingToken token) {
        return connections
                .rows(
                        connection,
                        FenceStatements.CHECK,
                        statement -> bind(statement, resource, StoredFence.of(token)),
                        CheckedTransaction::number)
                .flatMap(rows -> rows.isEmpty() ? refused() : Mono.just(rows.get(0)));
    }

    @Override
    protected Mono<Void> raise(String resource, FencingToken token) {
        requireKey(resource);
        UnaryOperator<Statement> bind = statement -> bind(statement, resource, StoredFence.of(token));
        Flux<Boolean> raise = connections.send(FenceStatements.RAISE, bind, row -> true);
        return raise.switchIfEmpty(connections.send(FenceStatements.BEGIN, bind, row -> true))
                .onErrorComplete(SqlServerFailure::isDuplicateKey)
                .switchIfEmpty(raise) // another client may have just inserted a lower token
                .switchIfEmpty(refused())
                .then();
    }

    @Override
    protected Mono<Void> replaceFence(String resource, StoredFence fence) {
        requireKey(resource);
        return connections
                .send(FenceStatements.REPLACE, statement -> bind(statement, resource, fence), row -> true)
                .switchIfEmpty(refused())
                .then();
    }

    /** The column pads the short holder of a fenced-off row with spaces. */
    @Override
    protected Mono<StoredFence> read(String resource) {
        requireKey(resource);
        return connections
                .send(
                        FenceStatements.READ,
                        statement -> statement.bind("resource", resource.getBytes(UTF_8)),
                        row -> new StoredFence(
                                Objects.requireNonNull(row.get(0, Long.class)),
                                Objects.requireNonNull(row.get(1, String.class)).stripTrailing()))
                .next();
    }

    /**
     * Rejects names that could share a row: SQL Server ignores trailing zero bytes, and UTF-8 encoding replaces an
     * unpaired surrogate.
     */
    private static void requireKey(String resource) {
        if (resource.endsWith("\0")
                || !UTF_8.newEncoder().canEncode(resource)
                || resource.getBytes(UTF_8).length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException("resource must be valid Unicode of at most " + MAX_KEY_BYTES
                    + " bytes in UTF-8, and must not end in NUL");
        }
    }

    private static Statement bind(Statement statement, String resource, StoredFence fence) {
        return statement
                .bind("resource", resource.getBytes(UTF_8))
                .bind("token", fence.token())
                .bind("holder", fence.holder());
    }

    @Override
    protected @Nullable Kind kind(Throwable failure) {
        if (!(failure instanceof R2dbcException)) {
            return null;
        }
        return switch (SqlServerFailure.of(failure)) {
            case PERMANENT -> null;
            case TRANSIENT, NOT_PRIMARY -> Kind.TRANSIENT;
            case UNKNOWN -> Kind.UNKNOWN;
        };
    }
}
