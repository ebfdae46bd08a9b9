package io.reactivelock.sql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.sql.internal.pools.JdbcConnections;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import reactor.test.util.TestLogger;
import reactor.util.Loggers;

/** The guard for JDBC tests the known pools, on real servers. */
@ChangesJvm("replaces the loggers")
class UnknownPoolTest {
    private final List<String> calls = new ArrayList<>();

    @Test
    void givesAnUnknownPoolEverySignAndWarnsOnce() { // G10
        TestLogger log = new TestLogger();
        Loggers.useCustomLoggers(name -> log);
        try {
            DataSource pool = proxy(DataSource.class, (self, method, values) -> null);

            JdbcConnections.evict(pool, handle());
            assertThat(calls).containsExactly("abort", "close of the driver", "createStatement");
            JdbcConnections.evict(pool, handle());

            assertThat(log.getErrContent()).containsOnlyOnce("Let the pool validate each connection");
        } finally {
            Loggers.resetLoggerFactory();
        }
    }

    private Connection handle() {
        Connection driver = proxy(Connection.class, (self, method, values) -> {
            calls.add(method.getName() + " of the driver");
            return null;
        });
        return proxy(Connection.class, (self, method, values) -> switch (method.getName()) {
            case "isClosed" -> false;
            case "unwrap" -> values[0] == Connection.class ? driver : null;
            default -> {
                calls.add(method.getName());
                throw new SQLException("the connection is closed", "08003");
            }
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(UnknownPoolTest.class.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
