package io.reactivelock.fencing.mysql;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.internal.CheckedConnections;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** r2dbc-pool lends a connection in the mode of its last borrower, who may have been a stale holder. */
@Tag("full")
class NextBorrowerTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private static final String SALE = "INSERT INTO sale VALUES (1)";

    private final MySqlDatabase database = MYSQL.server().newDatabase();
    private final LockClient locks = LockClient.create(InMemoryLockBackend.create());
    private final ConnectionPool pool =
            new ConnectionPool(ConnectionPoolConfiguration.builder(ConnectionFactories.get(database.r2dbcMariadbUrl()))
                    .initialSize(0)
                    .maxSize(1)
                    .build());

    @AfterEach
    void close() {
        locks.close().then(pool.disposeLater()).block(PATIENCE);
    }

    private void asStaleHolder(Consumer<Connection> program) {
        FencedShop shop = new FencedShop(
                pool,
                new CheckedConnections(pool, context -> null),
                MySqlFencingGuard.create(pool, FencingGuardOptions.defaults().replyTimeout(PATIENCE)));
        shop.guard().createSchema().block(PATIENCE);
        database.execute("CREATE TABLE sale (id INT)");

        shop.underLock(locks, LockRequest.of("item").leaseTime(Duration.ofHours(1)), connection -> {
            database.execute("UPDATE fencing_guard SET token = token + 1");
            program.accept(connection);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRejectedStatementGivesTheNextBorrowerANewSession(boolean isInTransaction) { // E23
        asStaleHolder(connection -> {
            FencedShop.run(connection, "SET @tenant = 7");
            Mono<Void> begin = isInTransaction ? Mono.from(connection.beginTransaction()) : Mono.empty();
            assertThatThrownBy(() -> begin.then(Database.run(connection, SALE)).block(PATIENCE))
                    .isInstanceOf(StaleTokenException.class);
        });
        Mono.usingWhen(
                        pool.create(),
                        connection -> Database.run(connection, "INSERT INTO sale VALUES (COALESCE(@tenant, 0))"),
                        Connection::close)
                .block(PATIENCE);

        assertThat(database.execute("SELECT id FROM sale")).containsExactly("0");
    }

    @Test
    void aRefusedSwitchToAutoCommitSparesTheNextBorrower() { // E23
        asStaleHolder(connection -> {
            Mono.from(connection.setAutoCommit(false)).block(PATIENCE);
            assertThatThrownBy(() -> Mono.from(connection.setAutoCommit(true)).block(PATIENCE))
                    .isInstanceOf(StaleTokenException.class);
        });
        Mono.usingWhen(pool.create(), connection -> Database.run(connection, SALE), Connection::close)
                .block(PATIENCE);

        assertThat(database.execute("SELECT COUNT(*) FROM sale")).containsExactly("1");
    }
}
