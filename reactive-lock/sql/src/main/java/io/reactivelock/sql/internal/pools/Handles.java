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

    /** Shows a pool the error of a closed connection. MariaDB's driver raises it only for a statement that runs. */
    static void failStatement(Connection handle) {
        quietly(() -> {
            try (Statement statement = handle.createStatement()) {
                statement.execute("SELECT 1");
            }
        });
    }

    static void quietly(Step step) {
        try {
            step.run();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("A connection reports an error during its eviction", e);
        }
    }

    @FunctionalInterface
    interface Step {
        void run() throws SQLException;
    }
}
