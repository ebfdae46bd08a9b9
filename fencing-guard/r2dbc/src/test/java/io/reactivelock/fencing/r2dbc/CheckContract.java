package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testservers.ReplyDelay;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The check in a caller's transaction. */
public abstract class CheckContract<D extends GuardDatabase> extends GuardContract<D> {

    protected CheckContract(GuardPair<D> pair) {
        super(pair);
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    void rejectsAStaleTokenAndAllLaterWrites(String isolation) { // E1
        await(guard.advance(resource, second));
        GuardSession late = begin(isolation);

        assertThat(failure(guard.check(late, resource, first)))
                .isInstanceOfSatisfying(StaleTokenException.class, stale -> {
                    assertThat(stale.presented()).isEqualTo(33);
                    assertThat(stale.highest()).isEqualTo(34);
                });
        // A caller that swallows the error cannot write in this transaction.
        assertState(failure(insert(late)), abortedState());
    }

    @Test
    void rejectsTheSameTokenOfAnotherHolder() { // D3, E3
        await(guard.advance(resource, first));
        GuardSession other = begin(READ_COMMITTED);

        stale(failure(guard.check(other, resource, Database.token(33))));
    }

    @Test
    void rejectsATokenThatBecameStaleDuringTheWait() { // E1
        await(guard.advance(resource, first));
        GuardSession later = checked(resource, second);
        GuardSession earlier = begin(READ_COMMITTED);
        Mono<Void> check = start(guard.check(earlier, resource, first));
        database.awaitBlocked("fencing_guard_check", 1);

        await(later.commit());

        stale(failure(check));
    }

    @Test
    void raisesTheFenceWithTheCommit() { // E1
        await(guard.advance(resource, first));
        GuardSession later = checked(resource, second);
        await(guard.check(later, resource, second));
        assertThat(database.highest(resource)).isEqualTo(33);
        await(later.commit());

        assertThat(database.highest(resource)).isEqualTo(34);
    }

    @Test
    void laterReadsSeeThePreviousHoldersWrites() { // E7
        await(guard.advance(resource, first));
        GuardSession writing = checked(resource, first);
        await(insert(writing));
        GuardSession later = begin(READ_COMMITTED);
        Mono<Void> check = start(guard.check(later, resource, second));
        database.awaitBlocked("fencing_guard_check", 1);
        await(writing.commit());
        await(check);

        assertThat(await(later.number(countWritten()))).isEqualTo(1);
    }

    @Test
    void aCheckedWriteCommitsBeforeTheNextAdvance() { // E1, E2
        await(guard.advance(resource, first));
        GuardSession writing = checked(resource, first);
        Mono<Long> advanceAndRead = start(guard.advance(resource, second)
                .then(Mono.fromSupplier(() -> written()).subscribeOn(Schedulers.boundedElastic())));
        database.awaitBlocked("fencing_guard_advance", 1);

        await(insert(writing));
        await(writing.commit());

        assertThat(await(advanceAndRead)).isEqualTo(1);
    }

    @Test
    void rejectsAConnectionInAutoCommit() { // E5
        await(guard.advance(resource, first));
        GuardSession connection = connect(guard);

        assertFails(guard.check(connection, resource, first), Kind.PERMANENT, "auto-commit");
        assertFails(guard.check(connection, Map.of(resource, first)), Kind.PERMANENT);
    }

    @Test
    void keepsTheLockAfterARollbackToALaterSavepoint() { // E1
        await(guard.advance(resource, first));
        GuardSession open = checked(resource, first);
        await(open.run("SAVEPOINT later"));
        await(guard.check(open, resource, first));
        await(open.run("ROLLBACK TO SAVEPOINT later"));

        Mono<Void> advance = start(guard.advance(resource, second));
        database.awaitBlocked("fencing_guard_advance", 1);
        await(open.commit());
        await(advance);
    }

    @Test
    void rejectsAMissingFence() { // E8
        GuardSession open = begin(READ_COMMITTED);

        assertFails(guard.check(open, resource, first), Kind.PERMANENT, "no fence row");
    }

    @Test
    void locksSeveralFencesInOneOrder() { // E15
        List<String> names = Stream.generate(Database::resource).limit(5).toList();
        await(Flux.fromIterable(names)
                .concatMap(name -> guard.advance(name, first))
                .then());

        int rounds = ReplyDelay.rounds(50, 2);
        // A deadlock would fail one of the transactions.
        await(Flux.range(0, 8)
                .map(i -> connect(guard))
                .flatMap(session -> database.begin(session, READ_COMMITTED)
                        .then(Mono.defer(() -> guard.check(session, shuffled(names))))
                        .then(insert(session))
                        .then(session.commit())
                        .repeat(rounds - 1L))
                .then());

        assertThat(written()).isEqualTo(8L * rounds);
    }

    @Test
    void rejectsATransactionThatSqlHasEnded() { // E5
        await(guard.advance(resource, first));
        GuardSession open = begin(READ_COMMITTED);
        await(open.run("COMMIT"));

        assertFails(guard.check(open, resource, first), Kind.PERMANENT, "auto-commit");
    }

    @Test
    void rejectsSeveralTokensIfOneIsStale() { // E1, E15
        String other = Database.resource();
        await(guard.advance(resource, second));
        await(guard.advance(other, second));
        GuardSession open = begin(READ_COMMITTED);

        assertThat(stale(failure(guard.check(open, Map.of(resource, second, other, first))))
                        .resource())
                .isEqualTo(other);
    }

    @Test
    void reportsADeadlockAsTransient() { // E4
        String other = Database.resource();
        await(guard.advance(resource, first));
        await(guard.advance(other, first));
        GuardSession one = begin(READ_COMMITTED);
        GuardSession two = begin(READ_COMMITTED);
        await(guard.check(one, resource, first));
        await(guard.check(two, other, first));

        List<Throwable> errors = Objects.requireNonNull(await(Flux.merge(
                        guard.check(one, other, first).then(one.rollback()),
                        guard.check(two, resource, first).then(two.rollback()))
                .cast(Throwable.class)
                .onErrorResume(Mono::just)
                .collectList()));

        assertThat(errors).hasSize(1);
        assertKind(errors.get(0), Kind.TRANSIENT);
        assertThat(errors.get(0)).message().containsIgnoringCase("deadlock");
    }

    @Test
    void rejectsBadArgumentsAtCallTime() {
        GuardSession session = connect(guard);
        Map<String, FencingToken> many =
                IntStream.rangeClosed(0, 10_000).boxed().collect(Collectors.toMap(i -> resource + i, i -> first));

        assertRejected(() -> guard.check(session, "", first), "resource");
        assertRejected(() -> guard.check(session, Map.of()), "tokens");
        assertRejected(() -> guard.check(session, many), "10000 resources, but had 10001");
    }

    /** Returns the SQLSTATE of a write after a rejected check. */
    abstract String abortedState();

    Map<String, FencingToken> shuffled(List<String> names) {
        List<String> order = new ArrayList<>(names);
        Collections.shuffle(order);
        Map<String, FencingToken> tokens = new LinkedHashMap<>();
        order.subList(0, 3).forEach(name -> tokens.put(name, first));
        return tokens;
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends CheckContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Override
        String abortedState() {
            return "25P02";
        }

        @Test
        void rejectsAZeroByteAtCallTime() {
            GuardSession session = connect(guard);

            assertRejected(() -> guard.check(session, "a\0b", first), "resource");
            assertRejected(() -> guard.lift("a\0b"), "table");
        }

        @ParameterizedTest
        @ValueSource(strings = {"REPEATABLE READ", "SERIALIZABLE"})
        void reportsASnapshotFromBeforeAnAdvanceAsTransient(String isolation) { // E1, E4
            await(guard.advance(resource, first));
            GuardSession late = begin(isolation);
            await(late.number("SELECT 1::bigint"));
            await(guard.advance(resource, second));

            assertFails(guard.check(late, resource, first), Kind.TRANSIENT);
        }

        @ParameterizedTest
        @ValueSource(strings = {"REPEATABLE READ", "SERIALIZABLE"})
        void requiresAnAdvanceForAHigherTokenAboveReadCommitted(String isolation) { // E7
            await(guard.advance(resource, first));
            GuardSession writing = checked(resource, first);
            await(insert(writing));
            GuardSession later = begin(isolation);
            Mono<Void> check = start(guard.check(later, resource, second));
            database.awaitBlocked("fencing_guard_check", 1);
            await(writing.commit());

            // The snapshot of the later transaction lacks the first holder's row.
            assertThat(failure(check)).hasMessageContaining("advance first");
            await(guard.advance(resource, second));
            GuardSession again = begin(isolation);
            await(guard.check(again, resource, second));
            assertThat(await(again.number(countWritten()))).isEqualTo(1);
        }

        @Test
        void rejectsACheckInsideASavepoint() { // E6
            await(guard.advance(resource, first));
            GuardSession open = begin(READ_COMMITTED);
            await(open.run("SAVEPOINT before"));

            assertFails(guard.check(open, resource, first), Kind.PERMANENT, "savepoint");
        }

        @Test
        void rejectsAHigherTokenInsideASavepoint() { // E6
            await(guard.advance(resource, first));
            GuardSession open = begin(READ_COMMITTED);
            await(open.run("SAVEPOINT before"));

            assertFails(guard.check(open.wrapped(), resource, second), Kind.PERMANENT);
        }

        @Test
        void doesNotMistakeAForeignKeyLockForASavepoint() { // E6
            await(guard.advance(resource, first));
            String child = "child_" + UUID.randomUUID().toString().replace("-", "");
            database.execute(
                    "CREATE TABLE " + child + " (resource text COLLATE \"C\" REFERENCES fencing_guard (resource))");
            GuardSession referring = begin(READ_COMMITTED);
            await(referring.run("INSERT INTO " + child + " VALUES ('" + resource + "')"));
            GuardSession open = begin(READ_COMMITTED);
            Mono<Void> check = start(guard.check(open, resource, first));
            database.awaitBlocked("fencing_guard_check", 1);
            await(referring.commit());

            await(check);
        }

        @Test
        void checksTenThousandResourcesWithoutATimeout() { // E15
            String many = "INSERT INTO fencing_guard SELECT '" + resource + ":' || i, 33, '" + first.holder()
                    + "' FROM generate_series(1, 10000) AS i";
            database.execute(many);
            Map<String, FencingToken> tokens = new LinkedHashMap<>();
            for (int i = 1; i <= 10_000; i++) {
                tokens.put(resource + ":" + i, first);
            }
            GuardSession open = begin(READ_COMMITTED);

            // A linear check takes about a second, a quadratic check two minutes.
            await(guard.check(open, tokens));
            await(open.rollback());
        }
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends CheckContract<MySqlGuardDatabase> {

        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Override
        String abortedState() {
            return "25006";
        }

        @Test
        void rejectsATransactionThatDdlHasEnded() { // E5
            await(guard.advance(resource, first));
            GuardSession open = begin(READ_COMMITTED);
            await(open.run("CREATE TABLE other (id INT)"));

            assertFails(guard.check(open, resource, first), Kind.PERMANENT, "auto-commit");
        }

        @Test
        void rejectsASnapshotThatCanLackWritesOfAnEarlierHolder() { // E7
            await(guard.advance(resource, first));
            FencingToken third = Database.token(35);

            assertFails(checkAfter(guard.advance(resource, second), second), Kind.TRANSIENT, "check of");
            assertFails(checkAfter(guard.write(resource, second, this::insert), third), Kind.TRANSIENT, "check of");
            await(checkAfter(Mono.empty(), third));
            assertThat(written()).isEqualTo(2);
        }

        @Test
        void changesNoSettingOfTheSession() {
            await(guard.advance(resource, first));

            MySqlGuardDatabase.assertUnchanged(checked(resource, first));
        }

        private Mono<Void> checkAfter(Mono<?> meanwhile, FencingToken token) {
            GuardSession late = begin("REPEATABLE READ");
            return late.number(countWritten())
                    .then(meanwhile)
                    .then(guard.check(late, resource, token))
                    .then(insert(late))
                    .then(late.commit());
        }
    }
}
