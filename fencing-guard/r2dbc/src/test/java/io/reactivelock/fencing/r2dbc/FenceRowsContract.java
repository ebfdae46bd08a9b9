package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.fencing.r2dbc.Database.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.FencingToken;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.fence.FenceLimits;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Direct updates, deletions and raises of fence rows. Each test has its own schema, because it changes all rows. */
public abstract class FenceRowsContract extends GuardContract<Database> {
    protected FenceRowsContract(GuardPair<Database> pair) {
        super(new GuardPair<>(Database.create(pair.database().server()), pair.driver()));
    }

    @BeforeEach
    void advance() {
        await(guard.advance("order:1", first).then(guard.advance("order:1", second)));
    }

    @AfterEach
    void drop() {
        database.execute("DROP SCHEMA " + database.schema() + " CASCADE");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE fencing_guard SET token = 33",
                "UPDATE fencing_guard SET holder = repeat('a', 32)",
                "UPDATE fencing_guard SET resource = 'order:2'",
                "INSERT INTO fencing_guard VALUES ('order:1', 33, repeat('a', 32))"
                        + " ON CONFLICT (resource) DO UPDATE SET token = excluded.token",
                "TRUNCATE fencing_guard"
            })
    void rejectsSqlThatLowersOrReplacesAFence(String sql) { // E19
        assertRejectsSql(sql);

        assertThat(database.highest("order:1")).isEqualTo(34);
    }

    @Test
    void aDeletedFenceRaisesTheFloorToItsToken() { // E19
        await(guard.advance("order:2", token(7)));
        database.execute("DELETE FROM fencing_guard WHERE resource IN ('order:1', 'order:2')");

        // Every call still rejects the old tokens.
        assertStale(guard.advance("order:1", first), 34);
        assertStale(guard.advance("order:1", second), 34);
        assertFails(guard.write("order:1", first, connection -> Mono.empty()), Kind.PERMANENT);
        assertFails(guard.update("order:1", first, "DELETE FROM log"), Kind.PERMANENT);
        assertRejectsSql("DELETE FROM fencing_guard");
        await(guard.advance("order:1", token(35)));
        database.execute("DELETE FROM fencing_guard WHERE resource = 'order:1'");
        assertStale(guard.advance("order:3", token(35)), 35);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read committed", "repeatable read", "serializable"})
    void rejectsAStaleAdvanceThatRacesWithADeletion(String isolation) { // E19
        GuardSubject strict = at(isolation);
        Connection deleting = database.begin(READ_COMMITTED);
        await(Database.run(deleting, "DELETE FROM fencing_guard WHERE resource = 'order:1'"));
        Mono<Void> stale = start(strict.advance("order:1", first));
        database.awaitBlocked("fencing_guard_advance", 1);

        await(Mono.from(deleting.commitTransaction()));

        stale(failure(stale.onErrorResume(FencingGuardException.class, e -> {
            assertKind(e, Kind.TRANSIENT);
            return strict.advance("order:1", first);
        })));
        Database.close(deleting);
    }

    @Test
    void aRaiseRejectsEveryTokenUpToItsValue() { // E12
        database.execute("SELECT fencing_guard_raise(1000)");

        assertStale(guard.advance("order:1", second), 1000);
        assertStale(guard.advance("order:1", token(1000)), 1000);
        assertStale(guard.advance("order:unknown", token(999)), 1000);
        assertStale(guard.write("order:1", second, connection -> Mono.empty()), 1000);
        assertStale(guard.update("order:1", second, "DELETE FROM log"), 1000);
        database.execute("SELECT fencing_guard_raise(500)");
        assertThat(database.highest("order:1")).isEqualTo(1000);
        await(guard.advance("order:1", token(1001)));
    }

    @Test
    void aRaiseWaitsForFirstAdvancesInFlight() { // E12
        Connection advancing = database.begin(READ_COMMITTED);
        await(Database.run(advancing, "SELECT fencing_guard_advance('order:new', 40, '" + first.holder() + "', 5000)"));
        Mono<Void> raise = start(blocking(() -> database.execute("SELECT fencing_guard_raise(1000)")));
        database.awaitBlocked("fencing_guard_raise", 1);

        await(Mono.from(advancing.commitTransaction()));
        await(raise);

        assertThat(database.highest("order:new")).isEqualTo(1000);
        Database.close(advancing);
    }

    @ParameterizedTest
    @ValueSource(strings = {"REPEATABLE READ", "SERIALIZABLE"})
    void rejectsARaiseAboveReadCommitted(String isolation) { // E12
        Connection old = database.begin(isolation);

        assertThat(failure(Database.run(old, "SELECT fencing_guard_raise(1000)")))
                .hasMessageContaining("READ COMMITTED");
        Database.close(old);
    }

    @ParameterizedTest
    @ValueSource(strings = {"REPEATABLE READ", "SERIALIZABLE"})
    void anOldSnapshotDoesNotAcceptATokenBelowADeletedOne(String isolation) { // E19
        Connection old = database.begin(isolation);
        Database.query(old, "SELECT count(*) FROM fencing_guard").blockLast(PATIENCE);
        database.execute("DELETE FROM fencing_guard WHERE resource = 'order:1'");

        assertThat(((R2dbcException) failure(Database.run(
                                old, "SELECT fencing_guard_advance('order:1', 33, '" + first.holder() + "', 5000)")))
                        .getSqlState())
                .isEqualTo(SERIALISATION_FAILURE);
        Database.close(old);
    }

    @ParameterizedTest
    @ValueSource(strings = {"'', 50", "'order:7', 3"})
    void aHugeTokenDoesNotLockOutNewResources(String lower) { // E19
        await(guard.advance("order:7", token(FenceLimits.MAX_TOKEN)));
        database.execute(
                "UPDATE fencing_guard SET advanced_at = now() - interval '1 year' WHERE resource <> 'order:2'");
        await(guard.advance("order:2", token(40)));

        assertThat(database.number("SELECT fencing_guard_clean('30 days')")).isEqualTo(1);

        // The clean-up deletes only fences below the tokens in use, so the huge token stays out of the floor.
        assertThat(database.highest("order:1")).isZero();
        await(guard.advance("order:3", token(41)));
        // After a manual deletion of the huge token, the owner can lower the floor again.
        if (lower.startsWith("''")) {
            database.execute("DELETE FROM fencing_guard WHERE resource = 'order:7'");
            assertStale(guard.advance("order:4", token(42)), FenceLimits.MAX_TOKEN);
        }
        database.execute("SELECT fencing_guard_lower(" + lower + ")");
        await(guard.advance("order:7", token(51)));
        assertRejectsSql("UPDATE fencing_guard SET token = 1");
    }

    @Test
    void everyFunctionRejectsATokenAboveTheMaximum() { // E19
        String call = "('order:9', " + Long.MAX_VALUE + ", '" + first.holder() + "', 5000";
        for (String sql : List.of(
                "SELECT fencing_guard_advance" + call + ")",
                "SELECT fencing_guard_check" + call + ", 5000)",
                "SELECT fencing_guard_raise(" + Long.MAX_VALUE + ")")) {
            assertThat(((R2dbcException) failure(Mono.fromRunnable(() -> database.execute(sql)))).getSqlState())
                    .isEqualTo("FG008");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keepsFencesThatAreRestoredInAnyOrder(boolean reversed) { // E12, E19
        await(guard.advance("order:2", token(90)));
        database.execute("DELETE FROM fencing_guard WHERE resource = 'order:2'");
        await(guard.advance("order:3", token(91)));
        Database restored = Database.create(database.server());
        // Restores as pg_dump --data-only does: row by row, with an empty search_path.
        restored.execute("INSERT INTO fencing_guard VALUES ('order:0', 1, '" + first.holder() + "')");
        restored.execute("SET search_path = ''; INSERT INTO " + restored.schema() + ".fencing_guard SELECT * FROM "
                + database.schema() + ".fencing_guard ORDER BY resource" + (reversed ? " DESC" : "")
                + "; SET search_path = " + restored.schema());
        GuardSubject there = single(restored);

        // The restore may raise a fence to the floor. That rejects more tokens, never fewer.
        assertStale(there.advance("order:1", first), restored.highest("order:1"));
        assertStale(there.advance("order:2", token(90)), 90);
        assertStale(there.advance("order:new", token(90)), 90);
        await(there.advance("order:1", token(92)));
        restored.execute("DROP SCHEMA " + restored.schema() + " CASCADE");
    }

    @Test
    void keepsFencesThatAreRestoredWithTriggersOff() { // E12, E19
        await(guard.advance("order:2", token(90)));
        database.execute("DELETE FROM fencing_guard WHERE resource = 'order:2'");
        Database restored = Database.create(database.server());
        restored.execute("SET session_replication_role = replica; INSERT INTO " + restored.schema()
                + ".fencing_guard SELECT * FROM " + database.schema()
                + ".fencing_guard; RESET session_replication_role");
        GuardSubject there = single(restored);

        assertStale(there.advance("order:1", first), 34);
        assertStale(there.advance("order:2", token(90)), 90);
        restored.execute("DROP SCHEMA " + restored.schema() + " CASCADE");
    }

    @Test
    void withLockGetsATokenAboveARaisedFence() { // E12, D4
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        database.execute("SELECT fencing_guard_raise(" + (Long.MAX_VALUE / 4) + ")");

        Outcome.of(guard.withLock(locks, LockRequest.of("order:1"), token -> Mono.just(token.value())))
                .assertNext(accepted -> assertThat(accepted).isGreaterThan(Long.MAX_VALUE / 4))
                .expectComplete()
                .verify(PATIENCE);
        await(locks.close());
    }

    @Test
    void upgradesTheTableOfAnEarlierVersion() { // E17, E19
        Database old = empty();
        old.execute("CREATE TABLE fencing_guard (resource text COLLATE \"C\" PRIMARY KEY, token bigint NOT NULL,"
                + " holder text NOT NULL, advanced_at timestamptz NOT NULL DEFAULT now())");
        old.execute("INSERT INTO fencing_guard VALUES ('order:1', 34, '" + second.holder() + "')");
        GuardSubject newer = single(old);

        await(newer.createSchema().then(newer.createSchema()));

        assertThat(old.highest("order:1")).isEqualTo(34);
        await(newer.advance("order:1", new FencingToken(34, second.holder())));
        await(newer.writeOnce("order:1", second, "pay", connection -> Mono.just("done")));
        assertThat(failure(Mono.fromRunnable(() -> old.execute("TRUNCATE fencing_guard"))))
                .isInstanceOf(R2dbcException.class);
        old.execute("DROP SCHEMA " + old.schema() + " CASCADE");
    }

    private void assertRejectsSql(String sql) {
        Throwable error = failure(Mono.usingWhen(
                database.factory().create(), connection -> Database.run(connection, sql), Connection::close));
        assertThat(((R2dbcException) error).getSqlState()).isEqualTo("FG006");
        assertThat(error).hasMessageContaining("only rises");
    }
}
