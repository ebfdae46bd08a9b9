package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.fencing.r2dbc.Database.resource;
import static io.reactivelock.fencing.r2dbc.Database.run;
import static io.reactivelock.fencing.r2dbc.Database.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.PoolMetrics;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.reactivelock.ChangesJvm;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.testservers.PostgresExtension;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** The guard leaks no connection and no transaction, at any moment of a cancel. */
@Tag("full")
@ChangesJvm("Reactor's hook for dropped errors")
class ConnectionsTest {
    private static final int CANCELS = 20_000;

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private static Database database;

    private final String resource = resource();
    private final FencingToken token = token(33);
    private ConnectionPool pool;
    private R2dbcFencingGuard guard;

    @BeforeAll
    static void setUp() {
        database = Database.create(POSTGRES.server());
    }

    @BeforeEach
    void open() {
        pool = database.pool(4);
        guard = R2dbcFencingGuard.create(pool);
        guard.advance(resource, token).block(PATIENCE);
    }

    @AfterEach
    void close() {
        pool.close().block(PATIENCE);
        Hooks.resetOnErrorDropped();
    }

    @Test
    void cancelsAtRandomMomentsLeakNoConnectionAndNoTransaction() { // G7, C5
        // The error of a cancelled call has no subscriber.
        Hooks.onErrorDropped(e -> {});
        Flux.range(0, CANCELS)
                .flatMap(i -> cancelAfter(call(i), ThreadLocalRandom.current().nextInt(3_000)), 16)
                .then()
                .block(PATIENCE);

        awaitNoneAcquired();
        assertThat(openTransactions()).isZero();
        // The pool still serves writes.
        Flux.range(0, 8)
                .flatMap(i -> guard.write(resource, token, connection -> run(connection, "SELECT 1")))
                .then()
                .block(PATIENCE);
        awaitNoneAcquired();
    }

    @Test
    void aCancelEndsTheStatementInFlightOnTheServerAndRollsBack() { // C5
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        Connection other = database.begin("READ COMMITTED");
        run(other, "SELECT FROM balance WHERE resource = '" + resource + "' FOR UPDATE")
                .block(PATIENCE);
        FencingGuardOptions patient = FencingGuardOptions.defaults()
                .replyTimeout(Duration.ofMinutes(2))
                .lockTimeout(Duration.ofMinutes(1));
        Disposable write = R2dbcFencingGuard.create(pool, patient)
                .write(
                        resource,
                        token,
                        connection ->
                                run(connection, "UPDATE balance SET amount = 1 WHERE resource = '" + resource + "'"))
                .subscribe();
        database.awaitBlocked("UPDATE balance", 1);

        write.dispose();

        // The connection returns while the other transaction still locks the row.
        awaitNoneAcquired();
        run(other, "COMMIT").block(PATIENCE);
        assertThat(openTransactions()).isZero();
        assertThat(database.number("SELECT amount FROM balance WHERE resource = '" + resource + "'"))
                .isZero();
        Database.close(other);
    }

    @Test
    void doesNotCommitAStatementThatRacesWithACancel() throws Exception { // C5, E1
        CompletableFuture<Void> onDriversThread = new CompletableFuture<>();
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        CompletableFuture<Void> answered = new CompletableFuture<>();
        String insert = "INSERT INTO balance VALUES ('" + resource + "', 1, 0)";
        Disposable write = guard.write(
                        resource,
                        token,
                        connection -> run(connection, "SELECT 1").doOnSuccess(replied -> {
                            // The work has already checked for a cancel, and is about to send its next statement.
                            onDriversThread.complete(null);
                            cancelled.join();
                            run(connection, insert)
                                    .subscribe(
                                            null,
                                            interrupted -> answered.complete(null),
                                            () -> answered.complete(null));
                        }))
                .subscribeOn(Schedulers.boundedElastic())
                .subscribe();
        onDriversThread.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);

        write.dispose();
        cancelled.complete(null);

        answered.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        awaitNoneAcquired();
        assertThat(database.number("SELECT count(*) FROM balance WHERE resource = '" + resource + "'"))
                .isZero();
    }

    @Test
    void aCancelWhileWaitingForAConnectionSendsNothing() { // C5
        Connection only = exhaustPool();
        AtomicBoolean worked = new AtomicBoolean();
        Disposable write = guard.write(resource, token, connection -> Mono.fromRunnable(() -> worked.set(true)))
                .subscribe();
        Disposable advance = guard.advance(resource, token(34)).subscribe();

        write.dispose();
        advance.dispose();
        Mono.from(only.close()).block(PATIENCE);

        awaitAcquired(3);
        assertThat(worked).isFalse();
        assertThat(database.highest(resource)).isEqualTo(33);
    }

    @Test
    void returnsAConnectionThatArrivesDuringACancel() { // G7
        BaseSubscriber<Void> subscriber = new BaseSubscriber<>() {};
        AtomicBoolean worked = new AtomicBoolean();
        // The cancel arrives after the pool has lent the connection, and before the guard receives it.
        R2dbcFencingGuard crossed = R2dbcFencingGuard.create(onGrant(
                pool, connection -> Mono.fromRunnable(subscriber::cancel).thenReturn(connection)));

        crossed.write(resource, token, connection -> Mono.<Void>fromRunnable(() -> worked.set(true)))
                .subscribe(subscriber);

        waitUntil(subscriber::isDisposed);
        awaitNoneAcquired();
        assertThat(worked).isFalse();
    }

    @Test
    void endsTheTransactionOnAConnectionThatIgnoresClose() { // C5
        Connection shared = database.connect();
        R2dbcFencingGuard onShared = R2dbcFencingGuard.create(
                onGrant(database.factory(), unused -> Mono.from(unused.close()).thenReturn(withoutClose(shared))));

        Outcome.of(onShared.write(resource, token, connection -> Mono.error(new IllegalStateException("work"))))
                .expectErrorMessage("work")
                .verify(PATIENCE);

        assertThat(shared.isAutoCommit()).isTrue();
        Database.close(shared);
    }

    @Test
    void aCancelledRepeatOfWriteOnceLeavesNoTransactionOpen() { // C5
        guard.writeOnce(resource, token, "done", connection -> Mono.empty()).block(PATIENCE);
        Connection shared = database.connect();
        R2dbcFencingGuard onShared = R2dbcFencingGuard.create(
                onGrant(database.factory(), unused -> Mono.from(unused.close()).thenReturn(withoutClose(shared))));
        Connection holding = database.begin("READ COMMITTED");
        guard.check(holding, resource, token).block(PATIENCE);
        Disposable repeat = onShared.writeOnce(resource, token, "done", connection -> Mono.empty())
                .subscribe();
        database.awaitBlocked("fencing_guard_check_once", 1);

        repeat.dispose();
        Database.close(holding);

        waitUntil(shared::isAutoCommit);
        Database.close(shared);
    }

    @Test
    void refusesToCommitAForeignTransaction() { // E5
        Connection theirs = database.begin("READ COMMITTED");
        run(theirs, "INSERT INTO log (resource) VALUES ('" + resource + "')").block(PATIENCE);
        // Like a transaction manager's factory, this factory returns the connection of the surrounding transaction.
        R2dbcFencingGuard inside = R2dbcFencingGuard.create(
                onGrant(database.factory(), unused -> Mono.from(unused.close()).thenReturn(withoutClose(theirs))));

        for (Mono<?> call : List.<Mono<?>>of(
                inside.write(resource, token, connection -> Mono.just(1)),
                inside.writeOnce(resource, token, "once", connection -> Mono.just(1)),
                inside.update(resource, token, "DELETE FROM log WHERE resource = 'none'", it -> it),
                inside.advance(resource, token),
                inside.createSchema())) {
            Outcome.of(call)
                    .expectErrorSatisfies(e -> assertThat(e)
                            .isInstanceOfSatisfying(
                                    FencingGuardException.class,
                                    failure -> assertThat(failure.kind()).isEqualTo(Kind.PERMANENT))
                            .hasMessageContaining("the guard must not commit"))
                    .verify(PATIENCE);
        }
        assertThat(theirs.isAutoCommit()).isFalse();
        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'"))
                .isZero();
        Database.close(theirs);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void failsWorkThatSwallowsAnErrorInEveryFetchMode(boolean compatible) { // E9
        ConnectionFactory fetching = database.factory(
                Map.of("fetchSize", 2, "compatibilityMode", compatible, "preparedStatementCacheQueries", 0));
        R2dbcFencingGuard onFetching = R2dbcFencingGuard.create(fetching);

        Outcome.of(onFetching.write(
                        resource,
                        token,
                        connection -> run(connection, "INSERT INTO log (resource) VALUES ('" + resource + "')")
                                .then(run(connection, "SELECT 1/0"))
                                .onErrorComplete()
                                .thenReturn("looks done")))
                .expectError()
                .verify(PATIENCE);
        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'"))
                .isZero();
        assertThat(onFetching
                        .write(
                                resource,
                                token,
                                connection -> run(connection, "INSERT INTO log (resource) VALUES ('" + resource + "')")
                                        .thenReturn("done"))
                        .block(PATIENCE))
                .isEqualTo("done");
        assertThat(onFetching
                        .update(resource, token, "INSERT INTO log (resource) VALUES ($1)", it -> it.bind(0, resource))
                        .block(PATIENCE))
                .isEqualTo(1);
        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'"))
                .isEqualTo(2);
    }

    @Test
    void aCancelledCallEmitsNoFurtherSignal() { // C5
        Connection only = exhaustPool();
        Sinks.Empty<Void> end = Sinks.empty();

        // takeUntilOther, which ends work at the loss of a lease, forwards signals that arrive during the cancel.
        StepVerifier.create(
                        guard.write(resource, token, connection -> Mono.just(1)).takeUntilOther(end.asMono()))
                .then(end::tryEmitEmpty)
                .expectComplete()
                .verify(PATIENCE);

        Mono.from(only.close()).block(PATIENCE);
        awaitAcquired(3);
    }

    private Mono<Void> call(int i) {
        return switch (i % 4) {
            case 0 -> guard.advance(resource, token);
            case 1 ->
                guard.update(resource, token, "UPDATE balance SET amount = 1 WHERE resource = 'none'", it -> it)
                        .then();
            case 2 ->
                guard.write(
                        resource,
                        token,
                        connection -> run(connection, "UPDATE balance SET amount = 2 WHERE resource = 'none'"));
            default ->
                guard.write(resource, token, connection -> Mono.error(new IllegalStateException("work that fails")));
        };
    }

    /** Completes when the call was cancelled, or ended before that. */
    private static Mono<Void> cancelAfter(Mono<Void> call, int micros) {
        return Mono.create(done -> {
            Disposable running = call.doFinally(signal -> done.success()).subscribe(nothing -> {}, failed -> {});
            Schedulers.parallel().schedule(running::dispose, micros, TimeUnit.MICROSECONDS);
        });
    }

    /** Borrows every connection of the pool, and returns the last. */
    private Connection exhaustPool() {
        return Objects.requireNonNull(
                Flux.range(0, 4).concatMap(i -> pool.create()).blockLast(PATIENCE));
    }

    private static ConnectionFactory onGrant(ConnectionFactory factory, Function<Connection, Mono<Connection>> step) {
        return new ConnectionFactory() {
            @Override
            public Publisher<? extends Connection> create() {
                return Mono.<Connection>from(factory.create()).flatMap(step);
            }

            @Override
            public ConnectionFactoryMetadata getMetadata() {
                return factory.getMetadata();
            }
        };
    }

    private static Connection withoutClose(Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) ->
                        method.getName().equals("close") ? Mono.empty() : method.invoke(connection, arguments));
    }

    private void awaitNoneAcquired() {
        awaitAcquired(0);
    }

    private void awaitAcquired(int connections) {
        waitUntil(() -> metrics().acquiredSize() + metrics().pendingAcquireSize() == connections);
    }

    private PoolMetrics metrics() {
        return pool.getMetrics().orElseThrow();
    }

    private long openTransactions() {
        return database.number("SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in transaction%'"
                + " AND query NOT LIKE '%pg_stat_activity%' AND application_name = '" + database.schema() + "'");
    }
}
