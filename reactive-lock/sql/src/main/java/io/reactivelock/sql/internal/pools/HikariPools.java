package io.reactivelock.sql.internal.pools;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The parts of HikariCP that JDBC has no method for. Only a caller that has found such a pool may load this class. */
public final class HikariPools {

    /** With this system property, Hikari calls {@code getPassword()} in place of {@code getCredentials()}. */
    private static final String ASKS_FOR_PASSWORD = "com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride";

    private HikariPools() {}

    /** Connects as the pool does, with its current credentials, but outside it. This method blocks. */
    public static Connection connect(DataSource hikari) throws SQLException {
        HikariDataSource pool = (HikariDataSource) hikari;
        DataSource driver = driver(pool);
        if (hasCredentialsProvider(pool)) {
            var provided = pool.getCredentialsProvider().getCredentials();
            return connect(driver, provided.getUsername(), provided.getPassword());
        }
        if (!Boolean.getBoolean(ASKS_FOR_PASSWORD)) {
            try {
                var own = pool.getCredentials();
                return connect(driver, own.getUsername(), own.getPassword());
            } catch (NoSuchMethodError beforeHikari6) {
                return connect(driver, pool.getUsername(), pool.getPassword());
            }
        }
        return connect(driver, pool.getUsername(), pool.getPassword());
    }

    /** Hikari creates the driver's {@code DataSource} at its first use. */
    private static DataSource driver(HikariDataSource pool) throws SQLException {
        if (pool.getHikariPoolMXBean() == null) {
            pool.getConnection().close();
        }
        return ((HikariPool) pool.getHikariPoolMXBean()).getUnwrappedDataSource();
    }

    private static Connection connect(DataSource driver, @Nullable String user, @Nullable String password)
            throws SQLException {
        return user == null ? driver.getConnection() : driver.getConnection(user, password);
    }

    private static boolean hasCredentialsProvider(HikariDataSource pool) {
        try {
            return pool.getCredentialsProvider() != null;
        } catch (NoSuchMethodError beforeHikari7) {
            return false;
        }
    }
}
