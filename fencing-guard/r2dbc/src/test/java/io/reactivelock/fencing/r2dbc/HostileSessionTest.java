package io.reactivelock.fencing.r2dbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.tools.Once;
import io.reactivelock.fencing.r2dbc.tools.RowLock;
import io.reactivelock.fencing.r2dbc.tools.TransactionLock;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;

/**
 * The guard calls nothing in a hostile schema that precedes pg_catalog on the session's search_path.
 *
 * @see <a href="https://wiki.postgresql.org/wiki/A_Guide_to_CVE-2018-1058">A Guide to CVE-2018-1058</a>
 */
@Tag("full")
class HostileSessionTest {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private final Database database = Database.empty(POSTGRES.server());
    private final String hostile = database.schema() + "_hostile";
    private final FencingToken first = Database.token(33);
    private final FencingToken second = Database.token(34);
    private final ConnectionFactory sessions = new InitializingFactory(
            new InitializingFactory(
                    database.factory(), "standard_conforming_strings", database.laxestConformingStrings()),
            "search_path",
            database.schema() + ", " + hostile + ", pg_catalog");
    private final R2dbcFencingGuard guard = R2dbcFencingGuard.create(sessions);

    @BeforeEach
    void attack() {
        HostileSchema.plant(database, hostile);
    }

    @AfterEach
    void drop() {
        database.execute("DROP SCHEMA " + hostile + " CASCADE");
        database.execute("DROP SCHEMA " + database.schema() + " CASCADE");
    }

    @Test
    void theGuardCallsNothingInTheHostileSchema() { // E17
        String sell = "INSERT INTO stock VALUES ('a')";
        guard.createSchema().then(guard.createSchema()).block(PATIENCE);
        database.execute("CREATE TABLE stock (sku varchar(30))");

        guard.enforce("stock", "'item:' || sku || '' -- C:\\").block(PATIENCE);
        guard.advance("item:a", first).block(PATIENCE);
        guard.advance("item:b", first).block(PATIENCE);
        assertThat(guard.update("item:a", first, sell, it -> it).block(PATIENCE))
                .isEqualTo(1);
        guard.write("item:a", first, connection -> Database.run(connection, sell))
                .block(PATIENCE);
        guard.writeOnce("item:a", first, "once", connection -> Database.run(connection, sell))
                .block(PATIENCE);
        Mono.usingWhen(
                        database.factory().create(),
                        connection -> Mono.from(connection.beginTransaction())
                                .then(guard.check(connection, Map.of("item:a", first, "item:b", first)))
                                .then(Mono.from(connection.commitTransaction())),
                        connection -> connection.close())
                .block(PATIENCE);
        guard.advance("item:a", second).block(PATIENCE);
        Outcome.of(guard.update("item:a", first, sell, it -> it))
                .expectError(StaleTokenException.class)
                .verify(PATIENCE);
        guard.enforce("stock", "'item:' || sku").block(PATIENCE);
        guard.lift("stock").block(PATIENCE);

        assertThat(database.number("SELECT count(*) FROM stock")).isEqualTo(3);
        database.execute("SELECT fencing_guard_raise(100)");
        database.execute("UPDATE fencing_guard SET advanced_at = now() - interval '1 day' WHERE resource = 'item:b'");
        guard.advance("item:a", Database.token(101)).block(PATIENCE);
        assertThat(database.number("SELECT fencing_guard_clean('1 hour')")).isEqualTo(1);
    }

    @Test
    void onceAndTheDatabaseLocksCallNothingInTheHostileSchema() { // T1, T6
        Once once = Once.create(sessions, "hostile");
        TransactionLock locks = TransactionLock.create(sessions);
        guard.createSchema().block(PATIENCE);

        assertThat(once.remember("request", connection -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
        assertThat(once.remember("request", connection -> Mono.empty()).block(PATIENCE))
                .isEqualTo("done");
        assertThat(once.forgetAllConsumers(Duration.ofHours(1)).block(PATIENCE)).isZero();
        assertThat(locks.withLock("name", connection -> locks.tryLock(connection, "another"))
                        .block(PATIENCE))
                .isTrue();
        assertThat(RowLock.create(sessions)
                        .withRows(
                                "SELECT token FROM fencing_guard_operation FOR UPDATE",
                                it -> it,
                                row -> "row",
                                (connection, rows) -> Mono.just(rows.size()))
                        .block(PATIENCE))
                .isEqualTo(1);
    }
}
