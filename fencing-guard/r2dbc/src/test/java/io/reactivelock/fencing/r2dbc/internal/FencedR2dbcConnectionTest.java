package io.reactivelock.fencing.r2dbc.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Result;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.internal.text.UserStatement;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The order of a leased connection's steps, which is the same for every driver. */
class FencedR2dbcConnectionTest {
    /** Longer than the test waits, so that no timer ends a deadlock. */
    private static final Duration NEVER = Duration.ofHours(1);

    private final ConnectionFactory factory = Database.shared().factory();
    private final CheckedConnections checked = new CheckedConnections(factory, context -> null);
    private final R2dbcFencingGuard guard =
            R2dbcFencingGuard.create(factory, FencingGuardOptions.defaults().replyTimeout(NEVER));
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());

    @AfterEach
    void close() {
        locks.close().block(PATIENCE);
    }

    static Stream<Named<Function<FencedR2dbcConnection, Mono<Void>>>> endings() {
        return Stream.of(
                Named.of("close", FencedR2dbcConnection::close), Named.of("rollback", FencedR2dbcConnection::rollBack));
    }

    /** A lost lease closes the connection on another thread, at any moment of a write. */
    @ParameterizedTest
    @MethodSource("endings")
    void anEndThatOvertakesAStartingWriteDoesNotWaitForIt(Function<FencedR2dbcConnection, Mono<Void>> ending) { // E23
        CompletableFuture<CompletableFuture<Void>> end = new CompletableFuture<>();

        // The write starts on the connection's event loop, so the reply to the end cannot arrive before it.
        Function<FencedR2dbcConnection, Mono<Void>> overtaken = connection -> connection
                .send(new UserRequest(connection.delegate, Mono.empty(), UserStatement.WRITING))
                .doFirst(() -> end.complete(ending.apply(connection).toFuture()))
                .then();
        CompletableFuture<Void> write = onLeased(
                        connection -> connection.begin(null).then(overtaken.apply(connection)))
                .toFuture();

        assertThat(end.thenCompose(Function.identity())).succeedsWithin(PATIENCE);
        assertThat(write)
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(FencingGuardException.class)
                .withMessageContaining("the work has ended");
    }

    /** The factory has no pool, so the guard has never asked this session for its schema. */
    @Test
    void rollsBackATransactionThatHasFailedBeforeTheLock() { // E23
        Mono<Connection> failed = Mono.<Connection>from(factory.create())
                .delayUntil(
                        connection -> execute(connection, "BEGIN; SELECT 1 / 0").onErrorComplete());

        Mono<Boolean> isAutoCommit = guard.withLock(
                locks,
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER),
                lease -> Mono.usingWhen(
                        checked.create(failed),
                        connection -> execute(connection, "ROLLBACK").then(Mono.fromSupplier(connection::isAutoCommit)),
                        Connection::close));

        assertThat(isAutoCommit.block(PATIENCE)).isTrue();
    }

    @Test
    void letsATransactionFromBeforeTheLockChooseItsIsolationLevel() { // E23
        Mono<Connection> begun = Mono.<Connection>from(factory.create()).delayUntil(Connection::beginTransaction);

        Mono<String> level = guard.withLock(
                locks,
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER),
                lease -> Mono.usingWhen(
                        checked.create(begun),
                        connection -> execute(connection, "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
                                .thenMany(connection
                                        .createStatement("SELECT current_setting('transaction_isolation')")
                                        .execute())
                                .concatMap(result -> result.map(row -> String.valueOf(row.get(0))))
                                .single(),
                        Connection::close));

        assertThat(level.block(PATIENCE)).isEqualTo("serializable");
    }

    /** The subscribing thread loses its processor until the first reply, and has the connection's turn meanwhile. */
    @Test
    void aBindingThatOvertakesTheStatementForAnEarlierRowDoesNotBlockIt() { // E23
        CompletableFuture<Void> firstReply = new CompletableFuture<>();
        Function<Connection, Flux<Integer>> series = connection -> Flux.from(connection
                        .createStatement("SELECT $1::int")
                        .bind(0, 1)
                        .add()
                        .bind(0, 2)
                        .execute())
                .<Integer>concatMap(result -> reader -> {
                    Flux.from(result.flatMap(segment -> segment instanceof Result.RowSegment row
                                    ? Mono.justOrEmpty(row.row().get(0, Integer.class))
                                    : Mono.empty()))
                            .doAfterTerminate(() -> firstReply.complete(null))
                            .subscribe(reader);
                    assertThat(firstReply).succeedsWithin(PATIENCE);
                })
                .concatMap(number -> execute(connection, "SELECT 1").thenReturn(number))
                .subscribeOn(Schedulers.boundedElastic(), false);

        Mono<List<Integer>> numbers = guard.withLock(
                locks,
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER),
                lease -> Mono.usingWhen(
                        checked.create(factory.create()),
                        connection -> Mono.from(connection.beginTransaction())
                                .thenMany(series.apply(connection))
                                .collectList(),
                        Connection::close));

        assertThat(numbers.block(PATIENCE)).containsExactly(1, 2);
    }

    /** After a client disconnects, a statement in flight can reach the database behind the next holder's advance. */
    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void reportsALateStatementAsStaleUnlessItsWorkWasCancelled(boolean isCancelled, int reports) { // C5
        List<StaleTokenException> reported = new CopyOnWriteArrayList<>();
        R2dbcFencingGuard observed = reportingTo(reported);
        LockRequest lock =
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER).waitTime(PATIENCE);
        Flux<Connection> work = observed.withLockMany(
                locks,
                lock,
                lease -> checked.create(factory.create()).concatWith(isCancelled ? Mono.never() : Mono.empty()));
        Connection late = isCancelled ? work.blockFirst(PATIENCE) : work.blockLast(PATIENCE);
        guard.withLock(locks, lock, lease -> Mono.empty()).block(PATIENCE);

        Mono<Void> statement = Mono.usingWhen(
                Mono.just(late),
                connection -> Mono.from(connection.beginTransaction()).then(execute(connection, "SELECT 1")),
                Connection::close);

        assertThatThrownBy(() -> statement.block(PATIENCE)).isInstanceOf(StaleTokenException.class);
        assertThat(reported).hasSize(reports);
    }

    /** A cancellation can release the outer lease before it reaches a nested call on another thread. */
    @Test
    void doesNotReportALateWriteOfACancelledNestedCall() { // C5
        List<StaleTokenException> reported = new CopyOnWriteArrayList<>();
        R2dbcFencingGuard observed = reportingTo(reported);
        LockRequest lock =
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER).reentrant();
        Connection late = observed.withLockMany(
                        locks,
                        lock,
                        outer -> observed.withLockMany(
                                        locks,
                                        lock,
                                        inner ->
                                                checked.create(factory.create()).concatWith(Mono.never()))
                                .cancelOn(Schedulers.fromExecutor(delayed -> {})))
                .blockFirst(PATIENCE);

        Mono<Void> write = Mono.usingWhen(
                Mono.just(late),
                connection -> Mono.from(connection.beginTransaction())
                        .then(execute(connection, "DELETE FROM balance WHERE false")),
                Connection::close);

        assertThatThrownBy(() -> write.block(PATIENCE)).isInstanceOf(StaleTokenException.class);
        assertThat(reported).isEmpty();
    }

    private R2dbcFencingGuard reportingTo(List<StaleTokenException> reported) {
        FencingGuardObserver observer = new FencingGuardObserver() {
            @Override
            public void refused(StaleTokenException refusal) {
                reported.add(refusal);
            }
        };
        return R2dbcFencingGuard.create(
                factory, FencingGuardOptions.defaults().replyTimeout(NEVER).observer(observer));
    }

    private static Mono<Void> execute(Connection connection, String sql) {
        return Flux.from(connection.createStatement(sql).execute())
                .concatMap(Result::getRowsUpdated)
                .then();
    }

    private Mono<Void> onLeased(Function<FencedR2dbcConnection, Mono<Void>> work) {
        return guard.withLock(
                locks,
                LockRequest.of(UUID.randomUUID().toString()).leaseTime(NEVER),
                lease -> Mono.usingWhen(
                        checked.create(factory.create())
                                .map(handle ->
                                        ((FencedConnectionHandler) Proxy.getInvocationHandler(handle)).connection()),
                        work,
                        FencedR2dbcConnection::close));
    }
}
