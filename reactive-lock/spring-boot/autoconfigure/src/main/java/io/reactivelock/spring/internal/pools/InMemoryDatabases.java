package io.reactivelock.spring.internal.pools;

import io.r2dbc.spi.ConnectionFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** Recognises a database in the memory of this process. No other instance can write to it, so it needs no fences. */
public final class InMemoryDatabases {
    private static final Pattern URL =
            Pattern.compile("jdbc:(?:(?:h2|hsqldb):mem:|derby:memory:|sqlite:.*(?::memory:|mode=memory))");

    private InMemoryDatabases() {}

    /** Tests a {@code DataSource}, which borrows a connection, or a {@code ConnectionFactory}. False if unknown. */
    public static boolean isBehind(@Nullable Object pool) {
        if (!(pool instanceof DataSource source)) {
            return pool != null && R2dbc.isBehind(pool);
        }
        try (Connection connection = source.getConnection()) {
            return isBehind(connection);
        } catch (SQLException | RuntimeException unreachable) { // a router may have no default target
            return false;
        }
    }

    public static boolean isBehind(Connection connection) throws SQLException {
        return URL.matcher(String.valueOf(connection.getMetaData().getURL())).lookingAt();
    }

    /** R2DBC reveals only the product, and H2 is the only embedded one with a driver. */
    static boolean isR2dbcProduct(String product) {
        return product.equalsIgnoreCase("H2");
    }

    /** Isolates the optional dependency on R2DBC. */
    private static final class R2dbc {
        private static final boolean IS_PRESENT =
                ClassUtils.isPresent("io.r2dbc.spi.ConnectionFactory", InMemoryDatabases.class.getClassLoader());

        static boolean isBehind(Object pool) {
            return IS_PRESENT
                    && pool instanceof ConnectionFactory factory
                    && isR2dbcProduct(factory.getMetadata().getName());
        }
    }
}
