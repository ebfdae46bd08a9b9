package io.reactivelock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.testservers.MySqlExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Both drivers on the default server. */
@Tag("nightly")
class JdbcMariaDbPoolsTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    abstract static class OnDriver extends PoolsContract {
        /** The last value counts the user-level locks, by which a ring finds a listener. */
        OnDriver(String driver) {
            super(
                    Store.of(MYSQL.server().newDatabase(), driver),
                    "SET sql_mode = 'ANSI'",
                    "SELECT CONCAT_WS(' ', CONNECTION_ID(), @@sql_mode, RELEASE_ALL_LOCKS())");
        }

        @AfterEach
        void close() {
            store.close();
        }

        @Test
        void readsWholeRepliesDespiteADefaultFetchSize() {
            HikariDataSource pool = store.pool();
            pool.setJdbcUrl(pool.getJdbcUrl() + "&defaultFetchSize=1&useCursorFetch=true");

            handOverAndClose(store.backend(pool));
        }

        @Override
        JdbcLockBackend withoutEvictions(JdbcLockBackend backend) {
            return backend.polling(true);
        }
    }

    @Nested
    class MariaDbDriver extends OnDriver {
        MariaDbDriver() {
            super("mariadb");
        }
    }

    @Nested
    class MariaDbDriverWithFailover extends OnDriver {
        MariaDbDriverWithFailover() {
            super("mariadb:sequential");
        }
    }

    @Nested
    class ConnectorJ extends OnDriver {
        ConnectorJ() {
            super("mysql");
        }
    }
}
