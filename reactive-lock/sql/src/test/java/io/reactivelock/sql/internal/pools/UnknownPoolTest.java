package io.reactivelock.sql.internal.pools;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.ChangesJvm;
import io.reactivelock.LogCapture;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The guard for JDBC tests the known pools, on real servers. */
@ChangesJvm("replaces the loggers")
class UnknownPoolTest {
    private static final String WARNING = "Make the pool validate connections";

    private final List<String> calls = new ArrayList<>();

    @RegisterExtension
    private final LogCapture log = new LogCapture();

    /** Each test has its own class of a pool, because a warning appears once for each class. */
    private final ClassLoader loader = new ClassLoader(getClass().getClassLoader()) {};

    private final DataSource pool = proxy(DataSource.class, (self, method, values) -> null);

    @Test
    void givesAnUnknownPoolEverySignAndWarnsOnce() { // G10
        JdbcConnections.evict(pool, handle(false), driver(false));
        assertThat(calls).containsExactly("abort", "close of the driver", "createStatement");
        JdbcConnections.evict(pool, handle(false), driver(false));

        assertThat(log.getErrContent()).containsOnlyOnce(WARNING).containsOnlyOnce("hides its final close");
    }

    /** Such a pool's handle passes {@code isClosed} on, so it looks like one that has been returned. */
    @Test
    void warnsOfASessionThatTheServerHasEnded() { // G10
        JdbcConnections.evict(pool, handle(true), driver(true));

        assertThat(log.getErrContent()).containsOnlyOnce(WARNING);
    }

    @Test
    void leavesTheSessionOfAReturnedHandleAlone() { // G10
        JdbcConnections.evict(pool, handle(true), driver(false));

        assertThat(calls).isEmpty();
        assertThat(log.getErrContent()).isEmpty();
    }

    private Connection driver(boolean isClosed) {
        return proxy(Connection.class, (self, method, values) -> {
            if (method.getName().equals("isClosed")) {
                return isClosed;
            }
            calls.add(method.getName() + " of the driver");
            return null;
        });
    }

    private Connection handle(boolean isClosed) {
        return proxy(Connection.class, (self, method, values) -> switch (method.getName()) {
            case "isClosed" -> isClosed;
            case "unwrap" -> null;
            default -> {
                calls.add(method.getName());
                throw new SQLException("the connection is closed", "08003");
            }
        });
    }

    private <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, handler));
    }
}
