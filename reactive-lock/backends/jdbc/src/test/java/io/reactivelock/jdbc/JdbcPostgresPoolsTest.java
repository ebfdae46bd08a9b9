package io.reactivelock.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.testservers.PostgresServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class JdbcPostgresPoolsTest extends PoolsContract {
    JdbcPostgresPoolsTest() {
        super(
                Store.of(PostgresServer.shared()),
                "SET default_transaction_isolation = serializable",
                "SELECT concat_ws(' ', pg_backend_pid(), current_setting('default_transaction_isolation'),"
                        + " (SELECT count(*) FROM pg_listening_channels()))");
    }

    @AfterAll
    void close() {
        store.close();
    }

    /** These options act only inside a transaction, or change the protocol. The backend stays in auto-commit. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "autosave=always&cleanupSavepoints=true&defaultRowFetchSize=1",
                "autosave=conservative&prepareThreshold=-1",
                "preferQueryMode=simple",
                "prepareThreshold=0"
            })
    void worksWithTheOptionsOfTheDriver(String options) {
        HikariDataSource pool = store.pool();
        pool.setJdbcUrl(pool.getJdbcUrl() + "&" + options);
        JdbcLockBackend backend = store.backend(pool);

        backend.createSchema().block(PATIENCE);
        handOverAndClose(backend);
    }
}
