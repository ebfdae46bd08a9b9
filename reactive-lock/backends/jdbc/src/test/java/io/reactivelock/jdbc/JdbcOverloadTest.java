package io.reactivelock.jdbc;

import io.reactivelock.spi.LockBackend;
import io.reactivelock.sql.internal.BackendTimes;
import io.reactivelock.testservers.MySqlExtension;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.OverloadContract;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A pause under load, with the default timeouts and sessions. */
@Tag("nightly")
@Execution(ExecutionMode.CONCURRENT)
class JdbcOverloadTest {
    @RegisterExtension
    static final MySqlExtension MYSQL = new MySqlExtension();

    @Nested
    class OnPostgres extends Overload {
        OnPostgres() {
            super(Store.of(PostgresServer.shared()));
        }
    }

    @Nested
    class OnMySql extends Overload {
        OnMySql() {
            super(Store.of(
                    MYSQL.server().newDatabase(),
                    MYSQL.server().flavour() == MySqlFlavour.MYSQL ? "mysql" : "mariadb"));
        }
    }

    abstract static class Overload implements OverloadContract {
        private final Store store;
        private final TcpProxy proxy;

        Overload(Store store) {
            this.store = store;
            this.proxy = TcpProxy.to(store.host, store.port);
        }

        @AfterEach
        void close() {
            store.close();
            proxy.close();
        }

        @Override
        public TcpProxy proxy() {
            return proxy;
        }

        @Override
        public LockBackend backend() {
            return store.backend(proxy).replyTimeout(BackendTimes.DEFAULT.replyTimeout());
        }
    }
}
