package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.GuardSubject;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.testservers.MySqlDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A JDBC driver, with its connections to the database of a test. */
enum Driver {
    POSTGRESQL,
    MARIADB,
    CONNECTOR_J;

    static {
        // Otherwise Hikari's test of an idle connection would meet the faults that are meant for the guard.
        System.setProperty("com.zaxxer.hikari.aliveBypassWindowMs", "3600000");
    }

    GuardSubject subject(GuardDatabase database, String host, int port, int size, Map<String, String> settings) {
        DataSource connections = connections(database, host, port, settings);
        return new JdbcSubject(database, connections, impatient(connections, size), FencingGuardOptions.defaults());
    }

    /** Returns a pool that reports a failure to connect at once. Hikari would try again until the guard gives up. */
    private static HikariDataSource impatient(DataSource connections, int size) {
        Map<Thread, Optional<SQLException>> waiters = new ConcurrentHashMap<>();
        DataSource reporting = new DelegatingDataSource(connections) {
            @Override
            public Connection getConnection() throws SQLException {
                List<Thread> earlier = List.copyOf(waiters.keySet());
                try {
                    return super.getConnection();
                } catch (SQLException e) {
                    earlier.forEach(waiter -> waiters.computeIfPresent(waiter, (thread, none) -> {
                        thread.interrupt();
                        return Optional.of(e);
                    }));
                    throw e;
                }
            }
        };
        HikariConfig config = config(reporting, size, true);
        config.setConnectionTimeout(250);
        return new HikariDataSource(config) {
            @Override
            public Connection getConnection() throws SQLException {
                waiters.put(Thread.currentThread(), Optional.empty());
                try {
                    while (true) {
                        try {
                            return super.getConnection();
                        } catch (SQLException e) {
                            // a pool without a minimum replaces an evicted connection only for a new request
                            Optional<SQLException> refusal = waiters.get(Thread.currentThread());
                            if (refusal.isPresent() || !(e instanceof SQLTransientConnectionException)) {
                                throw refusal.orElse(e);
                            }
                        }
                    }
                } finally {
                    waiters.remove(Thread.currentThread());
                    Thread.interrupted();
                }
            }
        };
    }

    static HikariDataSource pool(DataSource connections, int size, boolean autoCommit) {
        return new HikariDataSource(config(connections, size, autoCommit));
    }

    private static HikariConfig config(DataSource connections, int size, boolean autoCommit) {
        HikariConfig config = new HikariConfig();
        config.setDataSource(connections);
        config.setMinimumIdle(0);
        config.setMaximumPoolSize(size);
        config.setAutoCommit(autoCommit);
        config.setInitializationFailTimeout(-1);
        config.setConnectionTimeout(PATIENCE.toMillis());
        config.setValidationTimeout(PATIENCE.toMillis() / 2);
        return config;
    }

    DataSource connections(GuardDatabase database, String host, int port, Map<String, String> settings) {
        String address = "://" + host + ":" + port + "/";
        if (database instanceof Database own) {
            return prepared(
                    "jdbc:postgresql" + address + own.server().database() + "?sslmode=disable&currentSchema="
                            + own.schema() + "&ApplicationName=" + own.schema(),
                    own.server().username(),
                    own.server().password(),
                    settings.entrySet().stream()
                            .map(each -> "SELECT set_config('" + each.getKey() + "', '" + each.getValue() + "', false)")
                            .toList());
        }
        MySqlDatabase user = ((MySqlGuardDatabase) database).user();
        return prepared(
                (this == MARIADB ? "jdbc:mariadb" : "jdbc:mysql") + address + user.name()
                        + "?allowPublicKeyRetrieval=true&sslMode=DISABLED",
                user.username(),
                user.password(),
                MySqlGuardDatabase.setUp(settings));
    }

    private static DataSource prepared(String url, String user, String password, List<String> setUp) {
        return new DriverManagerDataSource(url, user, password) {
            @Override
            protected Connection getConnectionFromDriver(Properties properties) throws SQLException {
                Connection connection = super.getConnectionFromDriver(properties);
                try (Statement statement = connection.createStatement()) {
                    for (String sql : setUp) {
                        statement.execute(sql);
                    }
                }
                return connection;
            }

            // Hikari sets this timeout, which would apply to the whole JVM.
            @Override
            public void setLoginTimeout(int seconds) {}
        };
    }
}
