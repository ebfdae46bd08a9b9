package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CyclicBarrier;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A transaction that the guard begins and commits. */
public abstract class WriteContract<D extends GuardDatabase> extends GuardContract<D> {
    protected WriteContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void commitsAndReturnsTheValue() {
        await(guard.advance(resource, first));

        String value = await(guard.write(
                resource, first, connection -> insert(connection, "a").thenReturn("done")));

        assertThat(value).isEqualTo("done");
        assertThat(written()).isEqualTo(1);
    }

    @Test
    void commitsWorkWithoutAValue() {
        await(guard.advance(resource, first));

        assertThat(guard.write(resource, first, connection -> insert(connection, "a"))
                        .blockOptional(PATIENCE))
                .isEmpty();
        assertThat(written()).isEqualTo(1);
    }

    @Test
    void runsNoWorkForAStaleToken() { // E1, E5
        await(guard.advance(resource, second));

        stale(failure(guard.write(resource, first, connection -> {
            throw new AssertionError("called");
        })));
    }

    @Test
    void rollsBackAndPassesOnErrorsOfTheWork() {
        await(guard.advance(resource, first));

        assertThat(failure(guard.write(
                        resource,
                        first,
                        connection -> insert(connection, "a").then(Mono.error(new IllegalStateException("work"))))))
                .hasMessage("work");
        assertThat(failure(guard.write(resource, first, connection -> {
                    throw new IllegalStateException("assembly");
                })))
                .hasMessage("assembly");
        assertThat(failure(guard.write(resource, first, connection -> {
                    throw new NoClassDefFoundError("assembly");
                })))
                .isInstanceOf(NoClassDefFoundError.class);
        assertState(
                failure(guard.write(
                        resource, first, connection -> insert(connection, "a").then(insert(connection, "a")))),
                database.uniqueViolation());
        assertThat(written()).isZero();
    }

    @Test
    void rejectsACommitByTheWork() { // E5
        await(guard.advance(resource, first));

        assertFails(
                guard.write(resource, first, connection -> connection.commit().thenReturn("unguarded")),
                Kind.PERMANENT,
                "ended the transaction");
    }

    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "ROLLBACK"})
    void commitsNoTransactionThatTheWorkHasBegun(String end) { // E5
        await(guard.advance(resource, first));

        assertFails(
                guard.write(
                        resource,
                        first,
                        connection -> connection
                                .run(end)
                                .then(connection.run("START TRANSACTION"))
                                .then(insert(connection, "unguarded"))),
                Kind.PERMANENT,
                "ended the transaction");
        assertThat(written()).isZero();
    }

    @Test
    void commitsNothingAfterTheIdleTimeout() { // E9, E13
        await(guard.advance(resource, first));
        GuardSubject impatient = guard.with(PATIENT.idleInTransactionTimeout(Duration.ofSeconds(1)));

        Outcome.of(impatient.write(
                        resource,
                        first,
                        connection -> insert(connection, "idle")
                                .onErrorComplete() // the timeout can pass before the insert
                                .then(blocking(database::awaitIdle))))
                // The outcome is unknown if the connection is reset before the driver reads the server's error.
                .expectErrorSatisfies(
                        e -> assertThat(((FencingGuardException) e).kind()).isIn(Kind.TRANSIENT, Kind.UNKNOWN))
                .verify(PATIENCE);
        assertThat(written()).isZero();
    }

    @Test
    void needsAFenceAndATokenThatIsNotBelowIt() { // E1, E3, E8
        assertFails(guard.write(resource, first, this::insert), Kind.PERMANENT, "no fence row");
        await(guard.advance(resource, first));

        assertStale(guard.write(resource, Database.token(32), this::insert), 33);
        assertStale(guard.write(resource, Database.token(33), this::insert), 33);
        await(guard.write(resource, first, this::insert));
        await(guard.write(resource, second, this::insert));
        assertStale(guard.write(resource, first, this::insert), 34);
        assertThat(written()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "ROLLBACK"})
    void reportsWorkThatEndsTheTransactionBySql(String end) { // E5
        GuardSubject single = single(database);
        await(single.advance(resource, first));

        assertFails(single.write(resource, first, it -> it.run(end)), Kind.PERMANENT, "ended the transaction");

        await(single.write(resource, first, this::insert));
        assertThat(written()).isOne();
    }

    @Test
    void rejectsBadArgumentsAtCallTime() {
        assertRejected(() -> guard.write("", first, this::insert), "resource");
        assertRejected(() -> guard.writeOnce(resource, first, "", this::insert), "operation");
        assertRejected(() -> guard.writeOnce(resource, first, "a".repeat(513), this::insert), "512");
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends WriteContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @ParameterizedTest
        @ValueSource(strings = {"COMMIT AND CHAIN", "/* next */ ABORT AND CHAIN"})
        void commitsNoTransactionThatTheWorkHasChained(String end) { // E5
            await(guard.advance(resource, first));

            assertFails(
                    guard.write(
                            resource, first, connection -> connection.run(end).then(insert(connection, "unguarded"))),
                    Kind.PERMANENT,
                    "ended the transaction");
            assertThat(written()).isZero();
        }

        @Test
        void workThatGoesOnAfterAFailedStatementIsNotCommitted() { // E9
            await(guard.advance(resource, first));

            assertFails(
                    guard.write(
                            resource,
                            first,
                            connection -> insert(connection, "a")
                                    .then(insert(connection, "a"))
                                    .onErrorComplete()
                                    .thenReturn("looks done")),
                    Kind.PERMANENT);
            assertThat(written()).isZero();
        }

        @Test
        void passesOnASerialisationFailureOfTheWork() { // E4
            await(guard.advance(resource, first));
            database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
            GuardSubject strict = at("repeatable read");

            assertState(
                    failure(strict.write(
                            resource,
                            first,
                            connection -> blocking(() -> database.execute(
                                            "UPDATE balance SET amount = 1 WHERE resource = '" + resource + "'"))
                                    .then(connection.run(
                                            "UPDATE balance SET amount = 2 WHERE resource = '" + resource + "'")))),
                    SERIALISATION_FAILURE);
        }

        @Test
        void aSerialisationFailureOfTheCommitIsRetryable() { // E4, E9
            GuardSubject strict = at("serializable");
            String other = Database.resource();
            await(strict.advance(resource, first));
            await(strict.advance(other, first));
            String count = "SELECT count(*) FROM log WHERE resource IN ('" + resource + "', '" + other + "')";

            // Each write reads the row that the other inserts, so one must fail, at the latest at its commit.
            var bothHaveRead = new CyclicBarrier(2);
            var results = Objects.requireNonNull(await(Flux.just(resource, other)
                    .flatMap(name -> strict.write(
                                    name,
                                    first,
                                    connection -> connection
                                            .number(count)
                                            .then(meet(bothHaveRead))
                                            .then(connection.run(
                                                    "INSERT INTO log (resource, op) VALUES ('" + name + "', 'x')")))
                            .then(Mono.<Throwable>empty())
                            .onErrorResume(Mono::just))
                    .collectList()));

            assertThat(results).hasSize(1);
            assertThat(results.get(0)).isNotInstanceOf(StaleTokenException.class);
            if (results.get(0) instanceof FencingGuardException) {
                assertKind(results.get(0), Kind.TRANSIENT);
            } else {
                assertState(results.get(0), SERIALISATION_FAILURE);
            }
        }

        private static Mono<Void> meet(CyclicBarrier barrier) {
            return Mono.fromCallable(() -> barrier.await())
                    .subscribeOn(Schedulers.boundedElastic())
                    .then();
        }
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends WriteContract<MySqlGuardDatabase> {
        private static final String TIMEOUTS =
                "SELECT CONCAT_WS(' ', @@autocommit + 0, @@wait_timeout, @@innodb_lock_wait_timeout)";

        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Test
        void returnsTheConnectionWithItsOwnSettings() {
            GuardSubject single = single(database);
            long session = sessionOf(single);
            Function<GuardSession, Mono<Void>> failing = it -> insert(it).then(Mono.error(new ArithmeticException()));

            for (Mono<?> call : List.of(
                    single.advance(resource, second),
                    single.advance(resource, first),
                    single.write(resource, second, this::insert),
                    single.write(resource, first, this::insert),
                    single.write(resource, second, failing),
                    single.fenceOff(resource, 1),
                    single.once(resource).run("works", this::insert),
                    single.once(resource).run("fails", failing))) {
                await(call.onErrorComplete(e -> e instanceof StaleTokenException || e instanceof ArithmeticException));

                await(borrowing(single, it -> blocking(() -> MySqlGuardDatabase.assertUnchanged(it))));
                assertThat(sessionOf(single)).isEqualTo(session);
            }
            assertThat(written()).isEqualTo(2);
        }

        @Test
        void limitsItsTransactionByTheOptions() { // E13, T3
            await(guard.advance(resource, first));
            GuardSubject usual = guard.with(FencingGuardOptions.defaults());
            OnceSubject hasty = usual.once(resource).maxWait(Duration.ofMillis(1));

            assertThat(await(usual.<String>write(resource, first, it -> it.text(TIMEOUTS))))
                    .isEqualTo("0 30 5");
            assertThat(await(hasty.remember("id", it -> it.text(TIMEOUTS)))).isEqualTo("0 30 5");
            assertThat(await(hasty.remember("id", it -> Mono.just("again")))).isEqualTo("0 30 5");
        }

        @ParameterizedTest
        @ValueSource(strings = {"COMMIT", "ROLLBACK", "START TRANSACTION", "DROP TABLE IF EXISTS nothing"})
        void commitsNothingAfterTheEndOfTheCheckedTransaction(String end) { // E5
            await(guard.advance(resource, first));
            Function<GuardSession, Mono<Void>> work = it -> it.run(end).then(insert(it));

            assertFails(guard.write(resource, first, work), Kind.PERMANENT, "ended the transaction");
            assertFails(guard.once(resource).run("id", work), Kind.PERMANENT, "ended the transaction");
            assertThat(written()).isZero();
        }

        @Test
        void reportsAnIdleTransactionAsTransientIfItsEndIsKnown() { // E5, E13
            await(guard.advance(resource, first));
            GuardSubject idle = guard.with(SHORT_WAIT.idleInTransactionTimeout(Duration.ofSeconds(1)));
            Mono<FencingToken> overtake = guard.advance(resource, second).then(guard.highestToken(resource));
            Function<GuardSession, Mono<Void>> work = it -> insert(it)
                    .onErrorComplete() // the timeout can pass before the insert
                    .then(Mono.defer(() -> start(overtake)))
                    .then(untilCloseShows(it));

            assertFails(idle.write(resource, first, work), Kind.TRANSIENT, "before the commit");
            assertThat(written()).isZero();
        }

        /** The successor's reply can arrive first, on another event loop. A commit in that gap has an unknown outcome. */
        private static Mono<Void> untilCloseShows(GuardSession session) {
            return session.showsItsClose()
                    .filter(Boolean::booleanValue)
                    .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10)))
                    .timeout(PATIENCE)
                    .then();
        }
    }
}
