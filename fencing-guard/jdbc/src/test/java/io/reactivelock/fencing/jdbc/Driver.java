package io.reactivelock.fencing.jdbc;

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
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A JDBC driver, with its connections to the database of a test. */
enum Driver {
    POSTGRESQL,
    MARIADB,
    CONNECTOR_J;

    static {
        // otherwise Hikari's own question to an idle connection would meet the faults that are meant for the guard
        System.setProperty("com.zaxxer.hikari.aliveBypassWindowMs", "3600000");
    }

    GuardSubject subject(GuardDatabase database, String host, int port, int size, Map<String, String> settings) {
        DataSource connections = connections(database, host, port, settings);
        return new JdbcSubject(database, connections, pool(connections, size, true), FencingGuardOptions.defaults());
    }

    static HikariDataSource pool(DataSource connections, int size, boolean autoCommit) {
        HikariConfig config = new HikariConfig();
        config.setDataSource(connections);
        config.setMinimumIdle(0);
        config.setMaximumPoolSize(size);
        config.setAutoCommit(autoCommit);
        config.setInitializationFailTimeout(-1);
        config.setConnectionTimeout(Database.PATIENCE.toMillis());
        config.setValidationTimeout(Database.PATIENCE.toMillis() / 2);
        return new HikariDataSource(config);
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
                        + "?allowPublicKeyRetrieval=true&useSSL=false",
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

            /** Hikari sets this timeout, which would apply to the whole JVM. */
            @Override
            public void setLoginTimeout(int seconds) {}
        };
    }
}
