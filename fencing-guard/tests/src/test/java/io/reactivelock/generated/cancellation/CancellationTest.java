package io.reactivelock.generated.cancellation;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.generated.Database;
import io.reactivelock.generated.Pair;
import io.reactivelock.generated.Patience;
import io.reactivelock.generated.Server;
import io.reactivelock.pgguard.VertxFencingGuard;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.vertx.VertxLockClient;
import io.vertx.core.Future;
import io.vertx.sqlclient.Pool;
import java.sql.SQLException;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CancellationTest extends CancellationContract {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @RegisterExtension
    static final MySqlExtension MARIADB = MySqlExtension.of(MySqlFlavour.MARIADB);

    @ParameterizedTest
    @DisplayName("G7: a cancelled request harms no other request, and leaks nothing")
    @CsvSource({
        "POSTGRESQL, r2dbc-postgresql",
        "POSTGRESQL, vertx-pg-client",
        "MARIADB, r2dbc-mariadb",
        "MARIADB, r2dbc-mysql",
        "MARIADB, vertx-mysql-client"
    })
    void cancelsAtEachStep(Server server, String driver) throws SQLException {
        Pair pair = new Pair(server, driver);
        verify(pair, pair.isVertx() ? VertxBank::new : R2dbcBank::new);
    }

    /** Vert.x lets a closed connection send. PostgreSQL rejects a change of the isolation level after any query. */
    @Test
    @DisplayName("E13: the keep-alive of a check does not reach the next user of its connection")
    void stopsTheKeepAliveWithItsTransaction() throws SQLException {
        try (Database database = Database.create(new Pair(Server.POSTGRESQL, "vertx-pg-client"))) {
            Pool pool = database.vertxPool("SELECT 1");
            VertxFencingGuard guard = VertxFencingGuard.create(pool, Patience.OPTIONS);
            VertxLockClient locks = VertxLockClient.create(database.vertx(), InMemoryLockBackend.create());
            Supplier<Future<?>> unrelated = () -> pool.withTransaction(tx -> {
                time.advanceTimeBy(Patience.LIMIT.dividedBy(2));
                return tx.query("SHOW transaction_isolation")
                        .execute()
                        .compose(shown -> tx.query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
                                .execute());
            });
            Patience.await("the schema", guard.createSchema());

            Future<?> both = guard.withLock(
                    locks,
                    Bank.ACCOUNT.leaseTime(Patience.LIMIT),
                    lease -> pool.withTransaction(tx -> guard.check(tx, lease.name(), lease.token()))
                            .compose(committed -> unrelated.get()));

            assertThat(both.eventually(locks::close).toCompletionStage()).succeedsWithin(Patience.LIMIT);
        }
    }
}
