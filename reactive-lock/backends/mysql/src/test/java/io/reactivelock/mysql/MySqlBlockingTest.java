package io.reactivelock.mysql;

import static io.reactivelock.BackendChecks.assertNothingBlocks;
import static io.reactivelock.BackendChecks.call;

import io.reactivelock.BlockingCanary;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Uses r2dbc-mysql, because r2dbc-mariadb reads its version from the class path on an event loop at its first login.
 */
class MySqlBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Test
    @DisplayName("G1: nothing blocks, on the pool or on the dedicated connections")
    void nothingBlocks() {
        try (MySqlFixture fixture = new MySqlFixture(MYSQL.server(), MySqlDatabase::r2dbcMysqlUrl)) {
            MySqlLockBackend backend = fixture.otherBackend();
            call(backend::createSchema);
            call(() -> backend.signals().next());
            assertNothingBlocks(backend);
        }
    }
}
