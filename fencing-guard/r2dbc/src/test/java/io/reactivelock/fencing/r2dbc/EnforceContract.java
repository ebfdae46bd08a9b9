package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.shared.internal.FailureReason;
import io.reactivelock.testservers.MySqlDatabase;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A table that rejects every write that did not pass the guard. */
public abstract class EnforceContract<D extends GuardDatabase> extends GuardContract<D> {
    private static final String UNFENCED = "FG005";
    final String table = "stock_" + UUID.randomUUID().toString().replace("-", "");
    final String mine = UUID.randomUUID().toString();
    final String other = UUID.randomUUID().toString();
    final FencingToken token = Database.token(33);

    protected EnforceContract(GuardPair<D> pair) {
        super(pair);
    }

    @BeforeEach
    void createTable() {
        database.execute(sql("CREATE TABLE $t (sku " + database.textType() + " PRIMARY KEY, amount int NOT NULL)"));
        database.execute(sql("INSERT INTO $t VALUES ('$m', 0), ('$o', 0)"));
        await(guard.advance("item:" + mine, token));
        await(owner().enforce(table, expression("item:")));
    }

    @Test
    void acceptsEveryFormOfGuardedWrite() { // E17
        String add = sql("UPDATE $t SET amount = amount + 1 WHERE sku = '$m'");
        GuardSession open = admitted(READ_COMMITTED);

        assertThat(await(guard.update("item:" + mine, token, add))).isEqualTo(1);
        await(guard.write("item:" + mine, token, it -> it.run(add)));
        await(guard.writeOnce("item:" + mine, token, "add", it -> it.run(add)));
        await(guard.check(open, Map.of("item:" + mine, token)));
        await(open.run(add));
        await(open.commit());

        assertThat(amount(mine)).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
    void acceptsOnlyRowsOfTheCheckedResource(String isolation) { // E17
        GuardSession open = admitted(isolation);
        await(guard.check(open, "item:" + mine, token));
        await(open.run(sql("UPDATE $t SET amount = 1 WHERE sku = '$m'")));

        assertRejectsWrite(open, "UPDATE $t SET amount = 1 WHERE sku = '$o'");
        assertFails(guard.update("item:" + mine, token, sql("DELETE FROM $t")), Kind.PERMANENT);
    }

    @Test
    void needsBothChecksToMoveARow() { // E17
        GuardSession from = admitted(READ_COMMITTED);
        await(guard.check(from, "item:" + mine, token));
        assertRejectsWrite(from, "UPDATE $t SET sku = '$m!' WHERE sku = '$m'");
        GuardSession to = admitted(READ_COMMITTED);
        await(guard.advance("item:" + mine + "!", token));
        await(guard.check(to, "item:" + mine + "!", token));
        assertRejectsWrite(to, "UPDATE $t SET sku = '$m!' WHERE sku = '$m'");

        GuardSession both = admitted(READ_COMMITTED);
        await(guard.check(both, Map.of("item:" + mine, token, "item:" + mine + "!", token)));
        await(both.run(sql("UPDATE $t SET sku = '$m!' WHERE sku = '$m'")));
        await(both.commit());
        assertThat(amount(mine + "!")).isZero();
    }

    @Test
    void forgetsACheckWithItsTransaction() { // E17
        GuardSession pooled = connect(guard);
        await(pooled.begin().then(database.admit(pooled)));
        await(guard.check(pooled, "item:" + mine, token));
        await(pooled.run(sql("UPDATE $t SET amount = 1 WHERE sku = '$m'")));
        await(pooled.commit().then(database.admit(pooled)));

        assertRejectsWrite(pooled, "UPDATE $t SET amount = 1 WHERE sku = '$m'");
    }

    @Test
    void reportsAStaleTokenFirst() { // E1, E17
        await(guard.advance("item:" + mine, second));

        stale(failure(guard.update("item:" + mine, token, sql("UPDATE $t SET amount = 1"))));
        assertUntouched();
    }

    @Test
    void rejectsARowWithoutAResource() { // E17
        await(owner().enforce(table, "nullif(sku, sku)"));

        assertRejectsWrite(connect(guard), "UPDATE $t SET amount = 1 WHERE sku = '$m'");
    }

    @Test
    void replacesTheExpression() { // E17
        await(owner().enforce(table, expression("other:")));
        await(guard.advance("other:" + mine, token));
        String add = sql("UPDATE $t SET amount = 1 WHERE sku = '$m'");

        assertThat(failure(guard.update("item:" + mine, token, add))).hasMessageContaining("did not pass the guard");
        assertThat(await(guard.update("other:" + mine, token, add))).isEqualTo(1);
    }

    @Test
    void acceptsAnyWriteAfterALift() {
        await(owner().lift(table));
        await(owner().lift(table));

        database.execute(sql("UPDATE $t SET amount = 1 WHERE sku = '$m'"));
        database.execute(sql("TRUNCATE $t"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO $t VALUES ('new', 1)",
                "UPDATE $t SET amount = 1 WHERE sku = '$o'",
                "UPDATE $t SET sku = 'new' WHERE sku = '$m'",
                "DELETE FROM $t"
            })
    void rejectsRowsOfOtherResourcesFromEverySender(String write) { // E17
        GuardSubject single = single(database);
        await(single.advance("item:" + other, token)
                .then(single.write(
                        "item:" + other, token, it -> it.run(sql("UPDATE $t SET amount = 0 WHERE sku = '$o'")))));

        assertRejectsWrite(connect(guard), write);
        assertState(failure(single.write("item:" + mine, token, it -> it.run(sql(write)))), UNFENCED);
        assertFails(single.update("item:" + mine, token, sql(write)), Kind.PERMANENT, "did not pass the guard");
        assertUntouched();
    }

    @ParameterizedTest
    @ValueSource(strings = {"UPDATE $t SET amount = 1 WHERE sku = '$m'", "DELETE FROM $t WHERE sku = '$m'"})
    void rejectsTheNextBorrowerOfAGuardedConnection(String write) { // E17
        GuardSubject single = single(database);
        await(single.write("item:" + mine, token, it -> it.run(sql("UPDATE $t SET amount = 0 WHERE sku = '$m'"))));

        assertRejectsWrite(single.borrow().blockOptional(PATIENCE).orElseThrow(), write);
        assertUntouched();
    }

    @Test
    void keepsItsExpressionAfterABadOne() { // E17
        assertFails(owner().enforce("nowhere", expression("item:")), Kind.PERMANENT);
        assertFails(owner().enforce(table, "missing"), Kind.PERMANENT, "missing");
        assertFails(owner().enforce(table, "'item:' ||"), Kind.PERMANENT);
        assertFails(owner().lift("nowhere"), Kind.PERMANENT);

        assertRejectsWrite(connect(guard), "DELETE FROM $t");
        assertThat(await(guard.update("item:" + mine, token, sql("DELETE FROM $t WHERE sku = '$m'"))))
                .isOne();
    }

    @Test
    void enforcesConcurrently() { // E17
        await(owner().lift(table));

        await(Flux.range(0, 3)
                .flatMap(each -> owner().enforce(table, expression("item:")))
                .then());

        assertRejectsWrite(connect(guard), "DELETE FROM $t");
    }

    @Test
    void rejectsBadArgumentsAtCallTime() {
        assertRejected(() -> guard.enforce("", "sku"), "table");
        assertRejected(() -> guard.enforce("stock", ""), "must");
    }

    /** Returns the SQL for the resource of a row. */
    abstract String expression(String prefix);

    private GuardSession admitted(String isolation) {
        GuardSession session = begin(isolation);
        await(database.admit(session));
        return session;
    }

    String sql(String text) {
        return text.replace("$t", table).replace("$m", mine).replace("$o", other);
    }

    /** Asserts that the table rejects a write, and returns the message. */
    String assertRejectsWrite(GuardSession session, String write) {
        Throwable error = failure(session.run(sql(write)));
        assertThat(guard.sqlState(error)).describedAs(String.valueOf(error)).isEqualTo(UNFENCED);
        assertThat(error).hasMessageContaining("did not pass the guard");
        await(session.close().onErrorComplete());
        return String.valueOf(error.getMessage());
    }

    void assertUntouched() {
        assertThat(database.number(sql("SELECT count(*) FROM $t WHERE amount = 0 AND sku IN ('$m', '$o')")))
                .isEqualTo(2);
    }

    long amount(String sku) {
        return database.number(sql("SELECT amount FROM $t WHERE sku = '" + sku + "'"));
    }

    /** Adds the tests of PostgreSQL. */
    public abstract static class OnPostgres extends EnforceContract<Database> {

        protected OnPostgres(GuardPair<Database> pair) {
            super(pair);
        }

        @Override
        String expression(String prefix) {
            return "'" + prefix + "' || sku -- of the row";
        }

        @AfterEach
        void dropTable() {
            database.execute(sql("DROP TABLE IF EXISTS $t, $t_new, public.$t CASCADE"));
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "INSERT INTO $t VALUES ('$o!', 0)",
                    "UPDATE $t SET amount = 1",
                    "UPDATE $t SET sku = '$o!' WHERE sku = '$m'",
                    "UPDATE $t SET sku = '$m!' WHERE sku = '$o'",
                    "DELETE FROM $t",
                })
        void namesTheLockThatIsMissing(String write) { // E17
            GuardSession open = begin(READ_COMMITTED);
            await(guard.check(open, "item:" + mine, token));

            assertThat(assertRejectsWrite(open, write))
                    .contains(sql("whose name is 'item:$o"))
                    .doesNotContain(mine);
        }

        @Test
        void offersARepairThatRunsAsItIsPrinted() { // E17
            await(guard.advance(sql("item:$m's"), token));
            String write = "INSERT INTO $t VALUES ('$m''s', 7)";
            String message = assertRejectsWrite(connect(guard), write);

            GuardSession repair = begin(READ_COMMITTED);
            await(repair.run(message.substring(message.indexOf("SELECT"), message.indexOf("; if that"))));
            await(repair.run(sql(write)).then(repair.commit()));

            assertThat(amount(mine + "''s")).isEqualTo(7);
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "REVOKE SELECT ON $t FROM $t",
                    "ALTER TABLE $t ENABLE ROW LEVEL SECURITY; CREATE POLICY blind ON $t FOR DELETE USING (true)",
                })
        void showsNoValueToARoleThatMayNotReadTheRow(String restriction) { // E17
            database.execute(sql("CREATE ROLE $t; GRANT USAGE ON SCHEMA " + database.schema() + " TO $t"));
            database.execute(sql("GRANT SELECT, DELETE ON $t, fencing_guard TO $t; " + restriction));

            assertThat(assertRejectsWrite(connect(opened(database, Map.of("role", table))), "DELETE FROM $t"))
                    .contains("whose name is the result of 'item:' || sku")
                    .doesNotContain(mine, other);
            database.execute(sql("DROP OWNED BY $t; DROP ROLE $t"));
        }

        @ParameterizedTest
        @ValueSource(strings = {"$t", "$t_whole", "$t_part"})
        void offersAWayToTruncateThatKeepsTheTableEnforced(String target) { // E17
            database.execute(sql("CREATE TABLE $t_whole (sku text, amount int) PARTITION BY LIST (amount);"
                    + " CREATE TABLE $t_part PARTITION OF $t_whole DEFAULT; INSERT INTO $t_whole VALUES ('$m', 1)"));
            await(guard.enforce(table + "_whole", expression("item:")));
            String message = assertRejectsWrite(connect(guard), "TRUNCATE " + target);

            // The JDBC driver appends the error's context, and Vert.x its SQLSTATE.
            database.execute(message.substring(message.indexOf("SELECT"), message.lastIndexOf("')") + 2));

            assertThat(database.number(sql("SELECT count(*) FROM " + target))).isZero();
            assertRejectsWrite(connect(guard), "INSERT INTO " + target + " VALUES ('$m', 1)");
        }

        @Test
        void keepsAHugeValueOutOfTheMessage() { // E17
            assertThat(assertRejectsWrite(connect(guard), "INSERT INTO $t VALUES (repeat('x', 10000), 0)"))
                    .contains("whose name is the result of")
                    .hasSizeLessThan(1000);
        }

        @Test
        void failsToLiftTheTableOfAnotherOwner() { // E17
            database.execute(sql("CREATE ROLE $t; GRANT USAGE ON SCHEMA " + database.schema() + " TO $t"));

            assertFails(opened(database, Map.of("role", table)).lift(table), Kind.PERMANENT);

            assertRejectsWrite(connect(guard), "DELETE FROM $t");
            database.execute(sql("DROP OWNED BY $t; DROP ROLE $t"));
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "TRUNCATE $t",
                    "INSERT INTO $t VALUES ('$m', 1) ON CONFLICT (sku) DO UPDATE SET amount = 1",
                    "MERGE INTO $t USING (VALUES ('$m')) AS wanted (sku) ON $t.sku = wanted.sku"
                            + " WHEN MATCHED THEN UPDATE SET amount = 1",
                    "COPY $t FROM PROGRAM 'echo new,1' (FORMAT csv)",
                    "WITH written AS (UPDATE $t SET amount = 1 RETURNING sku) SELECT FROM written",
                })
        void rejectsEveryKindOfUnguardedWrite(String write) { // E17
            if (write.startsWith("MERGE")
                    && database.number("SELECT current_setting('server_version_num')::bigint") < 150_000) {
                String reason = "Skipped: PostgreSQL 15 is the first with MERGE";
                System.out.println(reason);
                Assumptions.abort(reason);
            }
            assertRejectsWrite(connect(guard), write);
            assertUntouched();
        }

        @Test
        void aRollbackToASavepointNeitherAddsNorRemovesACheck() { // E6, E17
            GuardSession open = begin(READ_COMMITTED);
            await(open.run("SAVEPOINT before"));
            failure(guard.check(open, "item:" + mine, token));
            await(open.run("ROLLBACK TO SAVEPOINT before"));
            assertRejectsWrite(open, "UPDATE $t SET amount = 1 WHERE sku = '$m'");

            GuardSession checked = begin(READ_COMMITTED);
            await(guard.check(checked, "item:" + mine, token));
            await(checked.run("SAVEPOINT after"));
            await(checked.run(sql("UPDATE $t SET amount = 1 WHERE sku = '$m'")));
            await(checked.run("ROLLBACK TO SAVEPOINT after"));
            await(checked.run(sql("UPDATE $t SET amount = 2 WHERE sku = '$m'")));
            await(checked.commit());
            assertThat(amount(mine)).isEqualTo(2);
        }

        @Test
        void rejectsAWriteThatSetsTheMarkerByHand() { // E17
            GuardSession open = begin(READ_COMMITTED);
            await(open.run("SELECT set_config('fencing_guard.passed', pg_current_xact_id()::text, false)"));

            assertRejectsWrite(open, "UPDATE $t SET amount = 1 WHERE sku = '$m'");
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "ALTER TABLE $t RENAME sku TO was",
                    "ALTER TABLE $t RENAME sku TO was; ALTER TABLE $t RENAME later TO sku",
                    "ALTER TABLE $t ALTER COLUMN sku TYPE varchar(80)",
                    "ALTER TABLE $t ADD COLUMN more int DEFAULT 3",
                    "ALTER TABLE $t DROP COLUMN later",
                    "ALTER TABLE $t DROP COLUMN sku",
                    "ALTER TABLE $t RENAME TO $t_new",
                    "ALTER TABLE $t SET SCHEMA public",
                })
        void aSessionWithCachedPlansCannotWriteUncheckedRowsAfterDdl(String ddl) { // E17
            database.execute(sql("ALTER TABLE $t ADD COLUMN later text"));
            GuardSession warm = connect(guard);
            // A session caches its plan after several calls.
            for (int i = 0; i < 8; i++) {
                await(writeIn(warm, "UPDATE $t SET later = '$o' WHERE sku = '$m'"));
            }
            database.execute(sql(ddl));

            // The update includes the row of the other resource, which this transaction has not checked.
            await(warm.begin());
            await(guard.check(warm, "item:" + mine, token));
            failure(warm.run(
                    sql("DO $$ BEGIN EXECUTE (SELECT format('UPDATE %s SET amount = 1', oid::regclass) FROM pg_class"
                            + " WHERE relname IN ('$t', '$t_new')); END $$")));
            await(warm.rollback());
        }

        @Test
        void aSessionWithCachedPlansReadsTheRenamedColumn() { // E17
            database.execute(sql("ALTER TABLE $t DROP CONSTRAINT $t_pkey"));
            database.execute(sql("ALTER TABLE $t ADD COLUMN later text"));
            await(guard.advance("item:" + other, token));
            GuardSession warm = connect(guard);
            for (int i = 0; i < 8; i++) {
                await(writeIn(warm, "UPDATE $t SET later = '$o' WHERE sku = '$m'"));
            }
            database.execute(sql("ALTER TABLE $t RENAME sku TO was"));
            database.execute(sql("ALTER TABLE $t RENAME later TO sku"));

            assertThat(guard.sqlState(
                            failure(writeIn(warm, "INSERT INTO $t (was, sku, amount) VALUES ('$m', '$o', 1)"))))
                    .isEqualTo(UNFENCED);
            await(warm.rollback());
            await(writeIn(warm, "INSERT INTO $t (was, sku, amount) VALUES ('new', '$m', 1)"));
        }

        @Test
        void aSessionWithCachedPlansWritesAfterAChangeOfColumnType() { // E17
            GuardSession warm = connect(guard);
            for (int i = 0; i < 8; i++) {
                await(writeIn(warm, "UPDATE $t SET amount = 2 WHERE sku = '$m'"));
            }
            database.execute(sql("ALTER TABLE $t ALTER COLUMN sku TYPE varchar(80)"));

            await(writeIn(warm, "UPDATE $t SET amount = 3 WHERE sku = '$m'"));
            assertThat(amount(mine)).isEqualTo(3);
        }

        @ParameterizedTest
        @ValueSource(strings = {"path", "date", "money", "Mixed \"Case\"", "a$b"})
        void enforcesATableWithAnUnusualName(String name) { // E17
            String quoted = '"' + name.replace("\"", "\"\"") + '"';
            database.execute("CREATE TABLE " + quoted + " (sku text)");
            await(guard.enforce(database.schema() + "." + quoted, expression("item:")));

            assertRejectsWrite(connect(guard), "INSERT INTO " + database.schema() + "." + quoted + " VALUES ('$m')");
            assertThat(await(guard.update(
                            "item:" + mine,
                            token,
                            sql("INSERT INTO " + database.schema() + "." + quoted + " VALUES ('$m')"))))
                    .isEqualTo(1);
            database.execute("DROP TABLE " + database.schema() + "." + quoted + " CASCADE");
        }

        @Test
        void writesTenThousandRowsWithoutATimeout() { // E17
            // A linear trigger takes about a second, a quadratic trigger more than a minute.
            await(guard.write(
                    "item:" + mine,
                    token,
                    it -> it.run(sql("CREATE TEMPORARY TABLE many (amount int) ON COMMIT DROP"))
                            .then(it.run(sql("ALTER TABLE $t DROP CONSTRAINT $t_pkey")))
                            .then(it.run(sql("INSERT INTO $t SELECT '$m', i FROM generate_series(1, 10000) AS i")))
                            .then(it.run(sql("UPDATE $t SET amount = 0 WHERE sku = '$m'")))));

            assertThat(database.number(sql("SELECT count(*) FROM $t WHERE sku = '$m' AND amount = 0")))
                    .isEqualTo(10_001);
        }

        @Test
        void rejectsAnUnguardedCascadeFromAParentTable() { // E17
            database.execute(sql("CREATE TABLE parent_$t (sku text PRIMARY KEY)"));
            database.execute(sql("INSERT INTO parent_$t VALUES ('$m'), ('$o')"));
            database.execute(sql(
                    "ALTER TABLE $t ADD FOREIGN KEY (sku) REFERENCES parent_$t ON DELETE CASCADE ON UPDATE CASCADE"));

            assertRejectsWrite(connect(guard), "DELETE FROM parent_$t");
            assertRejectsWrite(connect(guard), "UPDATE parent_$t SET sku = sku || '!'");
            assertRejectsWrite(connect(guard), "TRUNCATE parent_$t CASCADE");
            assertUntouched();
            await(guard.write("item:" + mine, token, it -> it.run(sql("DELETE FROM parent_$t WHERE sku = '$m'"))));
            assertThat(database.number(sql("SELECT count(*) FROM $t"))).isEqualTo(1);
            database.execute(sql("DROP TABLE parent_$t CASCADE"));
        }

        @Test
        void enforcesWritesToThePartitionedTableAndToItsPartitions() { // E17
            database.execute(sql("CREATE TABLE $t_whole (id int, sku text) PARTITION BY RANGE (id)"));
            // This partition has another physical layout, as after a migration.
            database.execute(sql("CREATE TABLE $t_low (gone int, sku text, id int)"));
            database.execute(sql("ALTER TABLE $t_low DROP COLUMN gone"));
            database.execute(sql("ALTER TABLE $t_whole ATTACH PARTITION $t_low FOR VALUES FROM (0) TO (10)"));
            await(guard.enforce(table + "_whole", expression("item:")));
            database.execute(sql("CREATE TABLE $t_high PARTITION OF $t_whole FOR VALUES FROM (10) TO (20)"));

            assertThat(assertRejectsWrite(connect(guard), "INSERT INTO $t_whole VALUES (1, '$m')"))
                    .contains(sql("whose name is 'item:$m'."));
            assertRejectsWrite(connect(guard), "INSERT INTO $t_low (id, sku) VALUES (1, '$m')");
            assertRejectsWrite(connect(guard), "INSERT INTO $t_high (id, sku) VALUES (11, '$m')");
            assertRejectsWrite(connect(guard), "TRUNCATE $t_whole");
            assertRejectsWrite(connect(guard), "TRUNCATE $t_low");
            await(guard.enforce(table + "_whole", expression("item:")));
            assertRejectsWrite(connect(guard), "TRUNCATE $t_high");
            // The update moves the row to another partition.
            await(guard.write(
                    "item:" + mine,
                    token,
                    it -> it.run(sql("INSERT INTO $t_whole VALUES (1, '$m')"))
                            .then(it.run(sql("UPDATE $t_whole SET id = 11")))));
            await(guard.lift(table + "_whole"));
            database.execute(sql("TRUNCATE $t_high"));
            database.execute(sql("DROP TABLE $t_whole"));
        }

        @Test
        void aRepeatedEnforceDoesNotLockTheTable() { // E17
            GuardSession reading = begin(READ_COMMITTED);
            await(reading.number(sql("SELECT count(*) FROM $t")));
            GuardSubject hasty = guard.with(SHORT_WAIT);

            // A call that locked the table would wait for the reader.
            await(Flux.range(0, 4)
                    .flatMap(i -> guard.enforce(table, expression("item:")))
                    .then());

            assertFails(hasty.lift(table), Kind.TRANSIENT);
            await(reading.rollback());
            assertRejectsWrite(connect(guard), "DELETE FROM $t");
        }

        @Test
        void enablesADisabledTriggerAgain() { // E17
            database.execute(sql("ALTER TABLE $t DISABLE TRIGGER fencing_guard_delete"));
            await(guard.enforce(table, expression("item:")));

            assertRejectsWrite(connect(guard), "DELETE FROM $t");
        }

        @ParameterizedTest
        @ValueSource(strings = {"DISABLE TRIGGER", "ENABLE REPLICA TRIGGER"})
        void enablesDisabledTriggersOnTablesAndPartitions(String off) { // E17
            database.execute(sql("ALTER TABLE $t " + off + " fencing_guard_update"));
            database.execute(sql("CREATE TABLE $t_whole (id int, sku text) PARTITION BY RANGE (id)"));
            database.execute(sql("CREATE TABLE $t_low PARTITION OF $t_whole FOR VALUES FROM (0) TO (10)"));
            await(guard.enforce(table + "_whole", expression("item:")));
            database.execute(sql("ALTER TABLE $t_low " + off + " fencing_guard_insert"));

            await(guard.enforce(table, expression("item:")));
            await(guard.enforce(table + "_whole", expression("item:")));

            assertRejectsWrite(connect(guard), "UPDATE $t SET amount = 1");
            assertRejectsWrite(connect(guard), "INSERT INTO $t_low (id, sku) VALUES (1, '$m')");
            database.execute(sql("DROP TABLE $t_whole CASCADE"));
        }

        @Test
        void anOpenLiftOfOneTableBlocksNoOtherTable() { // E13, E17
            database.execute(sql("CREATE TABLE $t_other (sku text)"));
            await(guard.enforce(table + "_other", expression("item:")));
            GuardSession migration = begin(READ_COMMITTED);
            await(migration.run(sql("SELECT fencing_guard_lift('$t_other')")));
            GuardSubject hasty = guard.with(SHORT_WAIT);

            await(guard.enforce(table, expression("item:")));
            await(guard.createSchema());
            assertFails(hasty.enforce(table + "_other", expression("item:")), Kind.TRANSIENT);

            await(migration.rollback());
            database.execute(sql("DROP TABLE $t_other CASCADE"));
        }

        private Mono<Void> writeIn(GuardSession session, String write) {
            return session.begin()
                    .then(Mono.defer(() -> guard.check(session, "item:" + mine, token)))
                    .then(Mono.defer(() -> session.run(sql(write))))
                    .then(Mono.defer(session::commit));
        }
    }

    /** Adds the tests of MySQL and MariaDB. */
    public abstract static class OnMySql extends EnforceContract<MySqlGuardDatabase> {
        private static final String TRIGGERS =
                "SELECT TRIGGER_NAME FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE() ORDER BY 1";

        protected OnMySql(GuardPair<MySqlGuardDatabase> pair) {
            super(pair);
        }

        @Override
        String expression(String prefix) {
            return "CONCAT('" + prefix + "', sku)";
        }

        @Test
        void namesTheMissingLockByItsExpression() { // E17
            String write = "DELETE FROM $t WHERE sku = '$o'";

            assertThat(assertRejectsWrite(connect(guard), write))
                    .contains("write under the lock CONCAT('item:', sku)")
                    .doesNotContain(other);
            assertThat(failure(guard.update("item:" + mine, token, sql(write))).getMessage())
                    .containsOnlyOnce("write under the lock");
        }

        /** The first prefix fills the 128 characters of a message, and the second is one character longer. */
        @ParameterizedTest
        @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                abcdefghijklmnopqrstuvw:  | CONCAT('abcdefghijklmnopqrstuvw:', sku)
                abcdefghijklmnopqrstuvwx: | of that row
                a\\\\b:                     | of that row
                größe:                    | of that row
                """)
        void leavesOutAnExpressionThatDoesNotFitIntoTheMessage(String prefix, String lock) { // E17
            await(owner().enforce(table, expression(prefix)));

            assertThat(assertRejectsWrite(connect(guard), "DELETE FROM $t")).contains("write under the lock " + lock);
        }

        @Test
        void failsToEnforceOrLiftWithoutTheTriggerRight() { // E17
            GuardSubject limited = single(database.limited());

            assertFails(limited.enforce(table, expression("other:")), Kind.PERMANENT, "TRIGGER right");
            assertFails(limited.lift(table), Kind.PERMANENT, "TRIGGER right");

            assertRejectsWrite(connect(guard), "DELETE FROM $t");
        }

        @Test
        void noticesAndReplacesTheTriggersOfADroppedUser() { // E17
            MySqlGuardDatabase own = database.another();
            GuardSubject next = enforcedByAnotherUser(own, "DROP USER %s", "('a', 0)");

            assertFails(next.verifySchema(), Kind.PERMANENT, "stock", "call enforce again");
            await(next.enforce("stock", "sku").then(next.verifySchema()));

            assertThat(await(next.update("a", token, "UPDATE stock SET amount = 1")))
                    .isOne();
            assertThatThrownBy(() -> own.execute("DELETE FROM stock")).hasMessageContaining("did not pass the guard");
            assertThat(own.root().execute(TRIGGERS)).hasSize(3);
        }

        @Test
        void noticesTheTriggersOfAUserWithoutRights() { // E17
            GuardSubject next =
                    enforcedByAnotherUser(database.another(), "REVOKE ALL, GRANT OPTION FROM %s", "('a', 0)");

            Throwable error = failure(next.verifySchema());

            assertKind(error, Kind.PERMANENT, "call enforce again");
            assertThat(error).matches(FailureReason.ENFORCED_TRIGGERS_BROKEN::isOf);
        }

        @Test
        void replacesTheTriggersOfAnotherUserOnAnEmptyTable() { // E17
            GuardSubject next = enforcedByAnotherUser(database.another(), "DROP USER %s");

            await(Flux.range(0, 3).flatMap(each -> next.enforce("stock", "sku")).then());

            assertThat(await(next.update("a", token, "INSERT INTO stock VALUES ('a', 0)")))
                    .isOne();
        }

        @Test
        void keepsTheWorkingTriggersOfAnotherUser() { // E17
            MySqlGuardDatabase own = database.another();
            GuardSubject next = enforcedByAnotherUser(own, "SHOW GRANTS FOR %s", "('a', 0)");
            List<String> triggers = own.root().execute(TRIGGERS);

            await(next.enforce("stock", "sku").then(next.verifySchema()));

            assertThat(own.root().execute(TRIGGERS)).isEqualTo(triggers);
        }

        /**
         * Enforces the table {@code stock} as a new user, applies the change to that user, and returns root's guard.
         */
        private GuardSubject enforcedByAnotherUser(MySqlGuardDatabase own, String change, String... rows) {
            GuardSubject next = opened(own.owner(), Map.of());
            await(next.advance("a", token));
            own.execute("CREATE TABLE stock (sku VARCHAR(9) PRIMARY KEY, amount INT)");
            Stream.of(rows).forEach(row -> own.execute("INSERT INTO stock VALUES " + row));
            MySqlDatabase user = own.server().direct().newUser(own.user(), "ALL");
            String account = "'" + user.username() + "'@'%'";
            own.root().execute("GRANT SUPER ON *.* TO " + account); // for a server with a binary log
            await(single(new MySqlGuardDatabase(own.server(), user, own.root(), own.url()))
                    .enforce("stock", "sku"));
            own.root().execute(change.formatted(account));
            return next;
        }

        @Test
        void acceptsACallersTransactionOnlyWhileItHasSetTheVariable() { // E17
            GuardSession own = connect(guard);
            Mono<Void> check = own.run("START TRANSACTION").then(guard.check(own, "item:" + mine, token));
            Mono<Void> update = own.run(sql("UPDATE $t SET amount = 1 WHERE sku = '$m'"));

            assertState(failure(check.then(update)), UNFENCED);
            assertState(failure(database.admit(own).then(update)), UNFENCED);
            await(check.then(update));
            assertState(failure(own.run("ROLLBACK").then(update)), UNFENCED);
        }

        @Test
        void acceptsAQuotedOrQualifiedNameAndSurvivesADroppedColumn() { // E17
            String quoted = database.quoted("my " + table);
            database.user()
                    .execute(
                            "CREATE TABLE " + quoted + " (sku VARCHAR(100), note INT)",
                            sql("INSERT INTO " + quoted + " VALUES ('$m', 0), ('$o', 0)"));
            Mono<Long> both = guard.update("item:" + mine, token, "DELETE FROM " + quoted);

            await(owner().enforce(quoted, expression("item:")));
            database.execute("ALTER TABLE " + quoted + " DROP COLUMN note");
            assertFails(both, Kind.PERMANENT, "did not pass the guard");

            await(owner().enforce(database.user().name() + "." + quoted, "'item:" + mine + "'"));
            assertThat(await(both)).isEqualTo(2);
        }

        @Test
        void rejectsASecondStatementAndABlankExpressionAtCallTime() {
            assertRejected(() -> guard.lift("stock; DROP TABLE stock"), "table");
            assertRejected(() -> guard.enforce("stock", " "), "expression");
        }
    }
}
