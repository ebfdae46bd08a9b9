package io.reactivelock.fencing.mysql;

import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Stale writes at each isolation level, on both servers. */
@Tag("nightly")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class ManyStaleWritesTest {
    private static final int WRITES = Boolean.getBoolean("reactivelock.long") ? 20_000 : 500;

    @RegisterExtension
    static final MySqlExtension MARIADB = MySqlExtension.of(MySqlFlavour.MARIADB);

    @RegisterExtension
    static final MySqlExtension MYSQL = MySqlExtension.of(MySqlFlavour.MYSQL);

    @Nested
    class OnMariaDb extends StaleWritesTest {
        @Override
        public MySqlServer server() {
            return MARIADB.server();
        }

        @Override
        int writes() {
            return WRITES;
        }
    }

    @Nested
    class OnMySql extends StaleWritesTest {
        @Override
        public MySqlServer server() {
            return ManyStaleWritesTest.MYSQL.server();
        }

        @Override
        int writes() {
            return WRITES;
        }
    }
}
