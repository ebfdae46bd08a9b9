package io.reactivelock.sql.internal.pools;

import io.reactivelock.shared.internal.ForeignType;
import io.reactivelock.sql.internal.drivers.JdbcDrivers;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.List;
import java.util.Optional;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The calls of plain JDBC that several kinds of pools need. */
final class Handles {
    private static final Logger LOG = Loggers.getLogger(Handles.class);

    private Handles() {}

    static Optional<Object> unwrap(Wrapper wrapper, ForeignType type) {
        return unwrap(wrapper, type.visibleFrom(wrapper.getClass()));
    }

    /** Does not ask {@code isWrapperFor}, with which older versions of Tomcat's pool deny their own entry. */
    static Optional<Object> unwrap(Wrapper wrapper, List<Class<?>> types) {
        for (Class<?> type : types) {
            try {
                Object inner = wrapper.unwrap(type);
                if (type.isInstance(inner)) {
                    return Optional.of(inner);
                }
            } catch (SQLException | RuntimeException absent) {
                LOG.trace("A wrapper has no {}", type.getName());
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the driver's connection. Some pools answer a request for a plain {@code Connection} with their own handle,
     * so the types of the known drivers come first.
     */
    static Connection ofDriver(Connection handle) throws SQLException {
        Optional<Object> known = unwrap(handle, JdbcDrivers.typesBelow(handle));
        return known.isPresent() ? (Connection) known.get() : handle.unwrap(Connection.class);
    }

    /**
     * Shows a pool the error of a closed connection, and returns false if there was none. MariaDB's driver raises it only
     * for a statement that runs.
     */
    static boolean failStatement(Connection handle) {
        try (Statement statement = handle.createStatement()) {
            statement.execute("SELECT 1");
            return false;
        } catch (SQLException | RuntimeException expected) {
            return true;
        }
    }
}
