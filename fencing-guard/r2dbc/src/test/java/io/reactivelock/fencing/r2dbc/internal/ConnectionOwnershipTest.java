package io.reactivelock.fencing.r2dbc.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.ValidationDepth;
import io.reactivelock.ChangesJvm;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LogCapture;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** r2dbc-pool takes a connection back when its request is cancelled, even after it has emitted that connection. */
@ChangesJvm("replaces the loggers")
class ConnectionOwnershipTest {
    private static final Duration NEVER = Duration.ofHours(1);

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    private final ConnectionFactory driver = Database.shared().factory();
    private final ConnectionPool pool = new ConnectionPool(ConnectionPoolConfiguration.builder(driver)
            .initialSize(0)
            .maxSize(1)
            .build());
    private final CheckedConnections checked = new CheckedConnections(pool, context -> null);
    private final R2dbcFencingGuard guard =
            R2dbcFencingGuard.create(pool, FencingGuardOptions.defaults().replyTimeout(NEVER));
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final LockRequest request = LockRequest.of(Database.resource()).leaseTime(NEVER);

    @AfterEach
    void close() {
        locks.close().then(pool.disposeLater()).block(PATIENCE);
    }

    @Test
    void sendsNothingAfterALateCancelHasReturnedTheConnection() { // G7
        Connection old = beginAndCancel(pool);
        Connection next = await(pool.create());
        assertThat(next.isAutoCommit()).isTrue();
        Mono.from(next.beginTransaction()).block(PATIENCE);

        StepVerifier.create(old.commitTransaction())
                .expectError(FencingGuardException.class)
                .verify(PATIENCE);
        StepVerifier.create(execute(old, "ROLLBACK"))
                .expectError(FencingGuardException.class)
                .verify(PATIENCE);
        Flux.concat(old.rollbackTransaction(), old.close()).blockLast(PATIENCE);

        assertThat(next.isAutoCommit()).isFalse();
        Mono.from(next.close()).block(PATIENCE);
    }

    @Test
    void leavesAConnectionWithoutAPoolOpenAfterALateCancel() { // G7
        Connection kept = beginAndCancel(driver);

        assertThat(await(Mono.from(kept.validate(ValidationDepth.REMOTE)))).isTrue();
        Mono.from(kept.close()).block(PATIENCE);
    }

    @Test
    void keepsTheConnectionOfASubscriberThatTakesTheFirstValue() { // G7
        Mono<Connection> first = checked.create(pool.create()).flux().hide().next();

        Mono<Integer> acquired = Mono.usingWhen(first, this::acquiredAfterAQuery, Connection::close);

        assertThat(guard.<Integer>withLock(locks, request, lease -> acquired).block(PATIENCE))
                .isOne();
    }

    @Test
    void keepsAConnectionThatAFactoryEmitsFromAFlux() { // G7
        ConnectionFactory decorator = new ConnectionFactory() {
            @Override
            public Flux<Connection> create() {
                return pool.create().flux().hide();
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return pool.getMetadata();
            }
        };

        assertThat(await(R2dbcFencingGuard.create(decorator, guard.options())
                        .lockAndWrite(locks, request, this::acquiredAfterAQuery)))
                .isOne();
    }

    @Test
    void warnsOfALateStatementUnlessItsWorkWasCancelled() { // C5, E22
        Sinks.One<Connection> ofCancelled = Sinks.one();
        Mono<Connection> endless = Mono.usingWhen(
                checked.create(pool.create()),
                connection -> {
                    ofCancelled.tryEmitValue(connection);
                    return Mono.never();
                },
                Connection::close);
        Connection completed = await(guard.withLock(
                locks, request, lease -> checked.create(pool.create()).delayUntil(Connection::close)));
        Disposable call = guard.withLock(locks, request, lease -> endless).subscribe();
        Connection cancelled = await(ofCancelled.asMono());
        call.dispose();
        pool.create().delayUntil(Connection::close).block(PATIENCE);
        log.reset();

        StepVerifier.create(execute(cancelled, "SELECT 1"))
                .expectError(FencingGuardException.class)
                .verify(PATIENCE);
        assertThat(log.getErrContent()).isEmpty();
        StepVerifier.create(execute(completed, "SELECT 1"))
                .expectError(FencingGuardException.class)
                .verify(PATIENCE);
        assertThat(log.getErrContent()).contains("the work has ended");
    }

    private Connection beginAndCancel(ConnectionFactory factory) {
        Sinks.One<Connection> begun = Sinks.one();
        Mono<Connection> endless = checked.create(factory.create())
                .flatMap(connection -> Mono.from(connection.beginTransaction())
                        .publishOn(Schedulers.boundedElastic())
                        .doOnSuccess(done -> begun.tryEmitValue(connection))
                        .then(Mono.never()));
        return await(guard.withLock(locks, request, lease -> endless.or(begun.asMono())));
    }

    private Mono<Integer> acquiredAfterAQuery(Connection connection) {
        return execute(connection, "SELECT 1")
                .then(Mono.fromSupplier(() -> pool.getMetrics().orElseThrow().acquiredSize()));
    }

    private static Mono<Void> execute(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .then();
    }

    private static <T> T await(Mono<T> value) {
        return value.blockOptional(PATIENCE).orElseThrow();
    }
}
