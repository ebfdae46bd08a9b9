package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.mysql.MySqlLockBackend;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** MariaDB's driver on the default server. */
@Tag("full")
class JdbcMariaDbTest extends AllContracts {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    private MySqlDatabase database;

    @Override
    Store newStore() {
        database = MYSQL.server().newDatabase();
        return Store.of(database, "mariadb");
    }

    @Test
    @DisplayName("D2: one update takes a freed lock again, and a key that a trigger generates is never its token")
    void retakesAFreedLockWithOneUpdate() {
        try (Store own = Store.of(MYSQL.server().newDatabase(), "mariadb")) {
            JdbcLockBackend backend = own.backend();
            grantsTheStoredToken(backend, own);

            own.query("CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY)");
            own.query("CREATE TRIGGER audited BEFORE UPDATE ON reactive_lock FOR EACH ROW INSERT audit VALUES ()");
            grantsTheStoredToken(backend, own);

            own.query("DROP TRIGGER audited");
            own.query("DROP PROCEDURE reactive_lock_acquire_2");
            own.query("CREATE TRIGGER refused BEFORE INSERT ON reactive_lock FOR EACH ROW SIGNAL SQLSTATE '45000'");
            grantsTheStoredToken(backend, own);
        }
    }

    private static void grantsTheStoredToken(JdbcLockBackend backend, Store store) {
        AcquireCommand command = command("a");
        Granted grant =
                (Granted) backend.tryAcquire(command).blockOptional(PATIENCE).orElseThrow();

        assertThat(store.query("SELECT token FROM reactive_lock")).isEqualTo(Long.toString(grant.token()));
        assertThat(backend.release("a", command.holder()).block(PATIENCE)).isTrue();
    }

    @Test
    void sharesItsLocksWithAClientOnR2dbc() {
        MySqlLockBackend reactive = MySqlLockBackend.create(ConnectionFactories.get(database.r2dbcMariadbUrl()))
                .replyTimeout(PATIENCE);

        acquiresRenewsAndReleases(reactive);
        reactive.close().block(PATIENCE);
    }
}
