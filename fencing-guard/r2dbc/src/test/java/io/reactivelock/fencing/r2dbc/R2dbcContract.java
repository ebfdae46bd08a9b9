package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.Statement;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.R2dbcSubject.R2dbcSession;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.ReplyDelay;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** The features that only R2DBC has: the Reactor Context, cancels, and statement binding. */
public abstract class R2dbcContract<D extends GuardDatabase> extends GuardContract<D> {
    final R2dbcFencingGuard r2dbc = ((R2dbcSubject) guard).guard();

    protected R2dbcContract(GuardPair<D> pair) {
        super(pair);
    }

    /** Compares an application's write under a lease with a transaction that has no lease. */
    final void assertLeasedRoundTrips(boolean isEnforced, int moreForAnIsolationLevel) {
        D own = another();
        own.execute("CREATE TABLE leased (name varchar(80))");
        TcpProxy proxy = proxy();
        R2dbcSubject distant = (R2dbcSubject) opened(own, proxy.host(), proxy.port(), 1, Map.of());
        CheckedConnections checked = new CheckedConnections(distant.pool(), context -> null);
        await(isEnforced ? distant.guard().enforce("leased", "name") : Mono.empty());
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        Lease lease = Objects.requireNonNull(
                await(locks.acquire(LockRequest.of(resource).leaseTime(Duration.ofHours(1)))));
        await(distant.advance(resource, lease.token()));
        Function<Connection, Mono<Void>> insert =
                connection -> Database.run(connection, "INSERT INTO leased VALUES ('" + resource + "')");
        Function<Connection, Mono<Void>> rest = connection -> Mono.defer(() -> insert.apply(connection))
                .then(Mono.defer(() -> Mono.from(connection.commitTransaction())));
        Function<Connection, Mono<Void>> transaction =
                connection -> Mono.from(connection.beginTransaction()).then(rest.apply(connection));
        Function<Connection, Mono<Void>> isolated =
                connection -> Mono.from(connection.beginTransaction(IsolationLevel.REPEATABLE_READ))
                        .then(rest.apply(connection));

        RoundTrips trips = new RoundTrips(proxy);
        try {
            // BEGIN, a statement and COMMIT, and the cost of borrowing, which depends on the driver
            int limit = 2
                    + RoundTrips.OF_A_LATE_COMMIT
                    + trips.fewest(
                            1,
                            () -> Mono.usingWhen(
                                    distant.pool().create(),
                                    connection -> Database.run(connection, "SELECT 1"),
                                    Connection::close));
            for (Function<Connection, Mono<Void>> work : List.of(transaction, insert)) {
                Mono<Void> call = Mono.usingWhen(checked.create(distant.pool().create()), work, Connection::close)
                        .contextWrite(Context.of(Lease.class, lease));
                assertThat(trips.fewest(limit, () -> call)).isBetween(3, limit);
            }
            Function<Connection, Mono<Void>> bare =
                    connection -> Mono.from(connection.beginTransaction(IsolationLevel.REPEATABLE_READ))
                            .then(Mono.defer(() -> Database.run(connection, "SELECT count(*) FROM leased")))
                            .then(Mono.defer(() -> Mono.from(connection.commitTransaction())));
            int ofDriver = trips.fewest(3, () -> Mono.usingWhen(distant.pool().create(), bare, Connection::close));
            Mono<Void> call = Mono.usingWhen(checked.create(distant.pool().create()), isolated, Connection::close)
                    .contextWrite(Context.of(Lease.class, lease));
            int most = ofDriver + moreForAnIsolationLevel + RoundTrips.OF_A_LATE_COMMIT;
            assertThat(trips.fewest(most, () -> call)).isBetween(3, most);
        } finally {
            await(locks.close());
        }
    }

    @Test
    void workWithManyValuesRunsToItsEnd() {
        await(r2dbc.advance(resource, first));

        Integer value = await(r2dbc.write(
                resource,
                first,
                connection -> Flux.range(1, 3)
                        .concatMap(i -> insert(new R2dbcSession(connection)).thenReturn(i))));

        assertThat(value).isEqualTo(1);
        assertThat(written()).isEqualTo(3);
    }

    @Test
    void aStaleTokenFailsUnderOnErrorContinue() { // E1, G11
        await(r2dbc.advance(resource, second));

        for (Mono<?> stale : List.<Mono<?>>of(
                r2dbc.advance(resource, first),
                r2dbc.advance(Map.of(resource, first)),
                r2dbc.update(resource, first, DELETE_NONE, it -> it),
                r2dbc.write(resource, first, connection -> Mono.just("written")))) {
            assertStale(stale.onErrorContinue((e, value) -> {}), 34);
        }
    }

    @Test
    void takesNoLeaseFromAnEmptyContext() {
        assertThat(failure(r2dbc.write(connection -> Mono.empty()))).isInstanceOf(IllegalStateException.class);
        assertThat(failure(r2dbc.advance())).isInstanceOf(IllegalStateException.class);
        assertThat(failure(r2dbc.writeOnce("pay", it -> Mono.empty()))).isInstanceOf(IllegalStateException.class);
        assertThat(failure(r2dbc.check(((R2dbcSession) begin(READ_COMMITTED)).connection())))
                .isInstanceOf(IllegalStateException.class);
        assertThat(failure(r2dbc.update(DELETE_NONE, it -> it))).isInstanceOf(IllegalStateException.class);
    }

    @ParameterizedTest
    @EnumSource
    void rejectsACallThatWouldWaitForItsEnclosingWrite(Call nested) { // E21
        await(r2dbc.advance(resource, first));

        for (Call outer : List.of(Call.WRITE, Call.WRITE_ONCE)) {
            assertFails(
                    outer.call(r2dbc, resource, first, nested.call(r2dbc, resource, first, Mono.just(1L))),
                    Kind.PERMANENT,
                    resource,
                    "would wait for itself");
        }
        await(nested.call(r2dbc, resource, first, Mono.just(1L)));
    }

    @ParameterizedTest
    @EnumSource
    void acceptsACallWithTheContextOfAFinishedWrite(Call later) { // E21
        await(r2dbc.advance(resource, first));

        await(r2dbc.<ContextView>write(resource, first, connection -> Mono.deferContextual(Mono::just))
                .flatMap(kept ->
                        later.call(r2dbc, resource, first, Mono.just(1L)).contextWrite(kept)));
    }

    @ParameterizedTest
    @EnumSource
    void acceptsANestedCallForAnotherResourceOrDatabase(Call nested) { // E21
        String other = Database.resource();
        R2dbcFencingGuard elsewhere = ((R2dbcSubject) single(another())).guard();
        await(r2dbc.advance(resource, first).then(r2dbc.advance(other, first)));
        await(elsewhere.advance(resource, first));

        await(r2dbc.write(
                        resource,
                        first,
                        connection -> nested.call(r2dbc, other, first, Mono.just(1L))
                                .then(nested.call(elsewhere, resource, first, Mono.just(1L))))
                .then(nested.call(r2dbc, resource, first, Mono.just(1L))));
    }

    /** A call that waits for the fence on its own connection. */
    enum Call {
        WRITE,
        WRITE_ONCE,
        UPDATE,
        ADVANCE,
        ADVANCE_SEVERAL,
        FENCE_OFF;

        Mono<?> call(R2dbcFencingGuard guard, String resource, FencingToken token, Mono<?> work) {
            return switch (this) {
                case WRITE -> guard.write(resource, token, connection -> work);
                case WRITE_ONCE ->
                    guard.writeOnce(resource, token, UUID.randomUUID().toString(), connection -> work);
                case UPDATE ->
                    guard.update(resource, token, "DELETE FROM fencing_guard_operation WHERE false", it -> it);
                case ADVANCE -> guard.advance(resource, token);
                case ADVANCE_SEVERAL -> guard.advance(Map.of(resource + ":other", token, resource, token));
                case FENCE_OFF -> guard.fenceOff(resource, 1);
            };
        }
    }

    @Test
    void everyCallTakesTheLeaseFromTheContext() { // E2
        ForgetfulBackend backend = new ForgetfulBackend(true);
        backend.counter.set(41);
        LockClient locks = LockClient.create(backend);
        LockRequest request = LockRequest.of(resource);
        GuardSession own = begin(READ_COMMITTED);
        String insert = database.sql("INSERT INTO log (resource) VALUES ($1)");

        await(r2dbc.withLock(
                locks,
                request,
                lease -> blocking(() -> assertThat(List.of(
                                        database.highest(resource),
                                        lease.token().value()))
                                .containsOnly(42L))
                        .then(r2dbc.write(connection -> insert(new R2dbcSession(connection))))
                        .then(r2dbc.update(insert, it -> it.bind(0, resource)))
                        .then(r2dbc.check(((R2dbcSession) own.wrapped()).connection()))
                        .then(insert(own))
                        .then(own.commit())
                        .then(r2dbc.advance())));
        assertThat(written()).isEqualTo(3);
        assertThat(backend.held).isEmpty();

        await(locks.withLock(request, lease -> r2dbc.advance()).then(locks.close()));
        assertThat(database.highest(resource)).isEqualTo(43);
    }

    @Test
    void advancesSeveralResourcesOnOneConnectionOfABareFactory() {
        TcpProxy proxy = proxy();
        R2dbcFencingGuard bare = R2dbcFencingGuard.create(database.sessions(proxy.host(), proxy.port(), Map.of()));

        await(bare.advance(Map.of(resource, first, resource + ":b", first, resource + ":c", second)));

        assertThat(proxy.accepted()).isOne();
    }

    @Test
    void bindsOnceAndOnlyTheUsersParameters() { // E5
        await(guard.advance(resource, first));
        String sql = database.sql("DELETE FROM log WHERE resource = $1");
        AtomicInteger binds = new AtomicInteger();
        checked(resource, first);

        assertFails(
                ((R2dbcSubject) guard.with(SHORT_WAIT))
                        .guard()
                        .update(resource, first, sql, it -> it.bind(0, "n" + binds.incrementAndGet())),
                Kind.TRANSIENT);

        assertThat(binds).hasValue(1);
        assertThat(failure(r2dbc.update(resource, first, sql, it -> it.bind(1, resource))))
                .isInstanceOf(IndexOutOfBoundsException.class);
    }

    @Test
    void aCancelStopsTheRunningStatementAndHitsNoLaterOne() { // T4
        GuardSubject single = single(database);
        await(single.advance(resource, first));
        Disposable write = single.write(resource, first, it -> insert(it).then(it.run(database.sleep(600))))
                .subscribe();
        database.awaitSleeping(1);

        write.dispose();

        await(borrowing(single, this::sleepsWithoutInterruption));
        database.awaitSleeping(0);
        await(guard.advance(resource, second));
        assertThat(written()).isZero();
    }

    abstract Mono<?> sleepsWithoutInterruption(GuardSession session);

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends R2dbcContract<Database> {
        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void leasedTransactionTakesNoFurtherRoundTrip(boolean isEnforced) { // E23
            assertLeasedRoundTrips(isEnforced, 0);
        }

        @Override
        Mono<?> sleepsWithoutInterruption(GuardSession session) {
            return session.run(database.sleep(0.2));
        }

        @Test
        void rejectsBindingTheFencesParameters() { // E5
            await(guard.advance(resource, first));
            await(guard.advance("other" + resource, first));
            String sql = "DELETE FROM log WHERE resource = $1";

            for (UnaryOperator<Statement> bind : List.<UnaryOperator<Statement>>of(
                    it -> it.bind(0, resource).bind(1, "other" + resource),
                    it -> it.bind("$1", resource).bind("$2", "other" + resource),
                    it -> it.bind(0, resource).bindNull(2, Long.class),
                    it -> it.bind(0, resource).bindNull("$4", String.class),
                    it -> it.bind(-1, resource))) {
                assertThat(failure(r2dbc.update(resource, first, sql, bind)))
                        .isInstanceOf(IndexOutOfBoundsException.class)
                        .hasMessageContaining("1 parameters");
            }
            for (UnaryOperator<Statement> other : List.<UnaryOperator<Statement>>of(
                    it -> it.bind(0, resource).add(), it -> it.bind(0, resource).returnGeneratedValues("op"), it -> {
                        it.bind(0, resource).execute();
                        return it;
                    })) {
                assertThat(failure(r2dbc.update(resource, first, sql, other)))
                        .isInstanceOf(IllegalStateException.class);
            }
            assertThat(await(r2dbc.update(
                            resource, first, sql, it -> it.fetchSize(1).bind("$1", resource))))
                    .isZero();
        }

        @Test
        void passesOnTheDriversErrorForAnUnboundParameter() {
            await(guard.advance(resource, first));

            assertThat(failure(
                            guard.update(resource, first, "DELETE FROM log WHERE resource = $1 AND op = $2", resource)))
                    .isNotInstanceOf(FencingException.class);
        }

        @Test
        void rejectsAFactoryThatOpensATransactionOnEveryConnection() { // E2, E5
            R2dbcFencingGuard manual = R2dbcFencingGuard.create(new InitializingFactory(database.factory(), "BEGIN"));

            assertFails(manual.advance(resource, first), Kind.PERMANENT);

            assertThat(database.highest(resource)).isZero();
        }
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends R2dbcContract<MySqlGuardDatabase> {
        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Test
        void leasedTransactionTakesNoFurtherRoundTrip() { // E23
            assertLeasedRoundTrips(false, 2);
        }

        @Override
        Mono<?> sleepsWithoutInterruption(GuardSession session) {
            return session.number(database.sleep(0.2))
                    .doOnNext(interrupted -> assertThat(interrupted).isZero());
        }

        @Test
        @Tag("nightly")
        void cancelsAtAnyMomentLeaveNoTransactionAndFailNoOtherUser() { // G7, G10
            GuardSubject single = single(database);
            await(single.advance(resource, first));
            Mono<Void> write = single.write(resource, first, it -> insert(it).then(insert(it)));

            for (int round = 0; round < ReplyDelay.rounds(300, 3); round++) {
                await(write.take(Duration.ofNanos(round * 20_000L)));
                await(borrowing(single, it -> blocking(() -> MySqlGuardDatabase.assertUnchanged(it))));
            }

            await(guard.advance(resource, second));
            assertThat(written()).isEven();
        }
    }
}
