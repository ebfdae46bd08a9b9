package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** A write of one statement. */
public abstract class UpdateContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final String INSERT = "INSERT INTO log (resource, token, op) VALUES ($1, $2, $3)";

    protected UpdateContract(GuardPair<D> pair) {
        super(pair);
    }

    @Test
    void writesAndCountsTheRows() {
        await(guard.advance(resource, first));
        assertThat(await(insert(first, "a"))).isEqualTo(1);
        assertThat(await(insert(first, "b"))).isEqualTo(1);

        assertThat(await(guard.update(resource, first, "UPDATE log SET seq = $1 WHERE resource = $2", 7L, resource)))
                .isEqualTo(2);
        assertThat(await(guard.update(resource, first, "DELETE FROM log WHERE resource = '" + resource + "';")))
                .isEqualTo(2);
        assertThat(await(guard.update(resource, first, "DELETE FROM log WHERE resource = $1", resource)))
                .isZero();
    }

    @Test
    void rejectsTheTokenOfAnotherLockAtCallTime() { // E3
        FencingToken foreign = new FencingToken(34, second.holder(), "another lock");
        await(guard.advance(resource, first));

        assertRejected(() -> guard.advance(resource, foreign), "another lock");
        assertRejected(() -> guard.update(resource, foreign, DELETE_NONE), "another lock");
        assertThat(database.highest(resource)).isEqualTo(33);
        await(guard.advance(resource, foreign.forAnyResource()));
        await(guard.advance(
                "another lock" + resource, new FencingToken(34, second.holder(), "another lock" + resource)));
    }

    @Test
    void writesNothingWithAStaleToken() { // E1
        await(guard.advance(resource, second));

        assertStale(insert(first, "stale"), 34);
        stale(failure(insert(Database.token(34), "other")));
        assertThat(written()).isZero();
    }

    @Test
    void rejectsAMissingFence() { // E8
        assertFails(insert(first, "early"), Kind.PERMANENT, "no fence row");
        assertThat(written()).isZero();
    }

    @Test
    void rejectsATokenThatBecameStaleDuringTheWait() { // E1, E7
        await(guard.advance(resource, first));
        GuardSession later = checked(resource, second);
        Mono<Long> earlier = start(insert(first, "stale"));
        database.awaitBlocked("fencing_guard_fence", 1);

        await(later.commit());

        stale(failure(earlier));
        assertThat(written()).isZero();
    }

    @Test
    void holdsUpTheNextAdvanceWhileItRuns() { // E1
        await(guard.advance(resource, first));
        database.execute("INSERT INTO balance VALUES ('" + resource + "', 0, 0)");
        GuardSession other = begin(READ_COMMITTED);
        await(other.run("SELECT 1 FROM balance WHERE resource = '" + resource + "' FOR UPDATE"));
        Mono<Long> update =
                start(guard.update(resource, first, "UPDATE balance SET amount = 1 WHERE resource = $1", resource));
        database.awaitBlocked("UPDATE balance", 1);
        Mono<Void> advance = start(guard.advance(resource, second));
        database.awaitBlocked("", 2);

        await(other.commit());

        assertThat(await(update)).isEqualTo(1);
        await(advance);
    }

    @Test
    void waitsNoLongerThanTheLockTimeout() { // E13, E4
        await(guard.advance(resource, first));
        checked(resource, first);
        GuardSubject hasty = guard.with(SHORT_WAIT);

        assertFails(
                hasty.update(resource, first, "DELETE FROM log WHERE resource = 'none'"),
                Kind.TRANSIENT,
                database instanceof MySqlGuardDatabase ? "still open" : "lock timeout");
    }

    @Test
    void passesOnErrorsOfTheStatement() {
        await(guard.advance(resource, first));
        await(insert(first, "once"));

        assertState(failure(insert(first, "once")), database.uniqueViolation());
        for (String sql : List.of("DELETE FROM nowhere", "UPDATE log SET missing = 1")) {
            Throwable error = failure(guard.update(resource, first, sql));
            assertThat(error).isNotInstanceOf(FencingException.class);
            assertThat(guard.sqlState(error)).startsWith("42");
        }
    }

    @Test
    void checksTheTokenAlsoIfNoRowMatches() { // E8
        assertFails(guard.update(resource, second, DELETE_NONE), Kind.PERMANENT, "no fence row");
        await(guard.advance(resource, second));

        assertStale(guard.update(resource, first, DELETE_NONE), 34);
        assertThat(await(guard.update(resource, second, DELETE_NONE))).isZero();
    }

    @Test
    void keepsTheUsersParametersApartFromTheFences() { // E5
        await(guard.advance(resource, first).then(insert(first, "a")));
        String op = "' OR 1 = 1 -- ? $1";

        assertThat(await(guard.update(resource, first, "UPDATE log SET op = $1 WHERE resource = $2", op, resource)))
                .isOne();
        assertThat(await(guard.update(
                        resource, first, "UPDATE log SET seq = $1 /* a fee */ WHERE resource = $2", 7L, resource)))
                .isOne();
        assertThat(await(connect(guard).text("SELECT op FROM log WHERE seq = 7 AND resource = '" + resource + "'")))
                .isEqualTo(op);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "SELECT 1",
                "TRUNCATE log",
                "DELETE FROM log; DELETE FROM log",
                "DELETE FROM log RETURNING op"
            })
    void rejectsAnythingButOneWriteAtCallTime(String sql) {
        assertRejected(() -> guard.update(resource, first, sql), "sql must");
    }

    Mono<Long> insert(FencingToken token, String op) {
        return guard.update(resource, token, INSERT, resource, token.value(), op);
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends UpdateContract<Database> {
        /** A single statement that reads the rows of earlier holders. */
        private static final String COUNT =
                "INSERT INTO log (resource, previous, op) SELECT $1, count(*), 'count' FROM log WHERE resource = $1";

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Test
        void leavesTheRowOfTheFenceUnwritten() { // E16
            await(guard.advance(resource, first));
            String version = "SELECT xmin::text::bigint FROM fencing_guard WHERE resource = '" + resource + "'";
            long before = database.number(version);

            await(insert(first, "a").then(guard.write(resource, first, this::insert)));

            assertThat(database.number(version)).isEqualTo(before);
        }

        @Test
        void acceptsCommentsQuotesAndAWithClause() {
            await(guard.advance(resource, first));

            assertThat(await(guard.update(
                            resource,
                            first,
                            "/* $9 /* nested */ ; */ WITH named AS (SELECT 'returning; $8' AS op)\n"
                                    + "INSERT INTO log (resource, op) SELECT $1, op || $tag$;$7$tag$ FROM named -- end",
                            resource)))
                    .isEqualTo(1);
        }

        @Test
        void aLoneCarriageReturnEndsAComment() {
            await(guard.advance(resource, first));
            await(insert(first, "mine"));

            assertThat(await(guard.update(
                            resource,
                            first,
                            "UPDATE log SET seq = $1 -- the number\rWHERE op = $2",
                            7L,
                            Database.resource())))
                    .isZero();
            assertThat(await(guard.update(
                            resource,
                            first,
                            "UPDATE log SET seq = $1 -- the number\rWHERE resource = $2",
                            7L,
                            resource)))
                    .isEqualTo(1);
        }

        @Test
        void aTokenThatWasNotAdvancedIsRefused() { // E7
            await(guard.advance(resource, first));

            assertFails(insert(second, "early"), Kind.PERMANENT, "advance first");
            assertThat(written()).isZero();
            assertThat(database.highest(resource)).isEqualTo(33);
        }

        @Test
        void aStatementThatBeganBeforeItsAdvanceWasCommittedIsRefused() { // E7
            await(guard.advance(resource, first));
            GuardSession writing = checked(resource, first);
            await(insert(writing));
            Mono<Void> advance = start(guard.advance(resource, second));
            database.awaitBlocked("fencing_guard_advance", 1);
            // The second holder writes without waiting for its advance.
            Mono<Long> early = start(guard.update(resource, second, COUNT, resource));
            CompletableFuture<?> ended = early.toFuture();
            GuardDatabase.until("the update's end or wait", () -> ended.isDone() || database.blocked("") == 2);
            await(writing.commit());
            await(advance);

            // Had the update waited for the fence, its snapshot would have lacked the first holder's row.
            assertFails(early, Kind.PERMANENT);
            assertThat(await(guard.update(resource, second, COUNT, resource))).isEqualTo(1);
        }

        @ParameterizedTest
        @ValueSource(strings = {"repeatable read", "serializable"})
        void reportsAConcurrentAdvanceAsTransientAboveReadCommitted(String isolation) { // E1, E4
            GuardSubject strict = at(isolation);
            await(strict.advance(resource, first));
            GuardSession later = checked(resource, second);
            Mono<Long> earlier = start(strict.update(resource, first, INSERT, resource, 33L, "stale"));
            database.awaitBlocked("fencing_guard_fence", 1);

            await(later.commit());

            assertFails(earlier, Kind.TRANSIENT);
            assertThat(written()).isZero();
        }

        @Test
        void isAcknowledgedOnlyWhenItIsCommitted() { // E9
            database.execute("CREATE TABLE IF NOT EXISTS deferred (id int UNIQUE DEFERRABLE INITIALLY DEFERRED)");
            await(guard.advance(resource, first));

            // The server reports the inserted rows, and then the commit fails.
            assertState(
                    failure(guard.update(resource, first, "INSERT INTO deferred SELECT 1 FROM generate_series(1, 2)")),
                    database.uniqueViolation());
        }
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends UpdateContract<MySqlGuardDatabase> {

        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        /** Creates a table with one row, and advances to the second token. */
        private void createStock() {
            await(guard.advance(resource, second));
            database.user()
                    .execute(
                            "DROP TABLE IF EXISTS stock",
                            "CREATE TABLE stock (id INT PRIMARY KEY, quantity INT NOT NULL DEFAULT 0, note VARCHAR(100))",
                            "INSERT INTO stock (id) VALUES (7)");
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "UPDATE stock SET quantity = 1 WHERE id = 7",
                    "update stock s set s.quantity = 1 where s.id = 7 or s.id = -1;",
                    "UPDATE `stock` SET note = ') WHERE ''?'' -- LIMIT', quantity = 1 WHERE(`stock`.id = 7)",
                    "UPDATE stock SET quantity = (SELECT 1 FROM DUAL WHERE 1 LIMIT 1) WHERE id = 7 AND @where IS NULL",
                    "UPDATE stock SET quantity = 1 ORDER BY id DESC LIMIT 1",
                    "DELETE FROM stock WHERE id = 7 LIMIT 1"
                })
        void aPlainStatementCarriesItsCheck(String sql) { // E5
            assertGuarded(sql);
            assertThat(usedTransaction()).isFalse();
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "INSERT INTO stock (id) VALUES (-7)",
                    "INSERT INTO stock (id) VALUES (8) ON DUPLICATE KEY UPDATE quantity = quantity + 1",
                    "UPDATE stock SET note = 'a\\\\b' WHERE id = 7",
                    "/* tag */ UPDATE stock SET quantity = 1 WHERE id = 7 -- end",
                    "UPDATE stock SET quantity = 1 WHERE id = 7 # end",
                    "UPDATE stock SET quantity = 1 /*! WHERE id = 7 */",
                    "UPDATE stock SET quantity = 1.0WHERE id = 7",
                    "UPDATE IGNORE stock SET quantity = 1 WHERE id = 7",
                    "UPDATE stock a JOIN stock b ON a.id = b.id SET a.quantity = 1 WHERE b.id = 7"
                })
        void anyOtherStatementRunsUnchangedInAGuardedTransaction(String sql) { // E5, E16
            assertGuarded(sql);
            assertThat(usedTransaction()).isTrue();
        }

        @Test
        void bindsAParameterAfterTheCondition() { // E5
            createStock();

            assertThat(await(guard.update(
                            resource, second, "UPDATE stock SET note = ? WHERE id = ? LIMIT ?", "a", 7, 1)))
                    .isOne();
            assertThat(usedTransaction()).isFalse();
        }

        @Test
        void readsTheFenceEvenIfTheTableHasItsColumnNames() { // E1
            await(guard.advance(resource, first));
            database.execute("CREATE TABLE twin AS SELECT resource, token, holder FROM fencing_guard WHERE resource = '"
                    + resource + "'");
            await(guard.advance(resource, second));
            String sql = "UPDATE twin SET token = token + 10 WHERE token = 33";

            assertStale(guard.update(resource, first, sql), 34);
            assertThat(await(guard.update(resource, second, sql))).isOne();
            assertThat(usedTransaction()).isFalse();
        }

        @Test
        void unbalancedParenthesesDoNotEscapeTheCheck() {
            createStock();

            assertStale(guard.update(resource, first, "UPDATE stock SET quantity = 1 WHERE id = 7) OR (id = -1"), 34);
        }

        @Test
        void rejectsAnExecutableCommentBeforeTheStatement() {
            assertRejected(
                    () -> guard.update(resource, first, "/*! DROP TABLE log */ -- \nUPDATE log SET seq = 1"),
                    "sql must be");
        }

        private void assertGuarded(String sql) {
            createStock();

            assertStale(guard.update(resource, first, sql), 34);
            assertThat(database.number("SELECT SUM(id + quantity) FROM stock")).isEqualTo(7);
            assertThat(await(guard.update(resource, second, sql))).isOne();
        }

        /** An update writes the fence row only if it runs in a transaction. */
        private boolean usedTransaction() {
            return database.number(
                            "SELECT COUNT(NULLIF(check_id, 0)) FROM fencing_guard WHERE resource = '" + resource + "'")
                    == 1;
        }
    }
}
