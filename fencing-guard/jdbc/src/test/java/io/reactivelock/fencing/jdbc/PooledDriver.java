package io.reactivelock.fencing.jdbc;

import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.GuardDatabase;
import io.reactivelock.fencing.r2dbc.MySqlGuardDatabase;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlExtension;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The JDBC drivers below a pool, with and without failover. */
enum PooledDriver {
    POSTGRESQL,
    MARIADB,
    MARIADB_WITH_FAILOVER,
    CONNECTOR_J,
    CONNECTOR_J_WITH_FAILOVER;

    /** A test class that uses the drivers for MySQL registers this extension. */
    static final MySqlExtension MYSQL = new MySqlExtension();

    /** A class of its own, so that the database is created at its first use. */
    private static final class OnMySql {
        static final MySqlGuardDatabase DATABASE =
                MySqlGuardDatabase.create(MYSQL.server(), MySqlDatabase::r2dbcMariadbUrl);
    }

    GuardDatabase database() {
        return this == POSTGRESQL ? Database.shared() : OnMySql.DATABASE;
    }

    /** Returns the driver's connections, and with them the URL and the login for a pool that connects by itself. */
    DriverManagerDataSource connections() {
        return switch (this) {
            case POSTGRESQL ->
                (DriverManagerDataSource) Driver.POSTGRESQL.connections(
                        database(), database().host(), database().port(), Map.of());
            case MARIADB -> onMySql("mariadb", 1, "");
            case MARIADB_WITH_FAILOVER -> onMySql("mariadb:sequential", 1, "");
            case CONNECTOR_J -> onMySql("mysql", 1, "");
            case CONNECTOR_J_WITH_FAILOVER -> onMySql("mysql", 2, "&autoReconnect=true");
        };
    }

    /** Returns the server's id of the session behind a connection. */
    long sessionOf(Connection connection) throws SQLException {
        return Long.parseLong(PoolOfOne.ask(connection, database().sessionId()));
    }

    /** Returns the server's id of the session that a pool lends next. */
    long sessionOf(PoolOfOne pool) throws SQLException {
        return Long.parseLong(pool.ask(database().sessionId()));
    }

    /** Returns the guard's view of a pool. */
    JdbcPool sessions(PoolOfOne pool) {
        return new JdbcPool(pool.source(), this != POSTGRESQL, FencingGuardOptions.defaults(), new BorrowQueue());
    }

    /** Names the server as often as the URL has hosts. */
    private static DriverManagerDataSource onMySql(String scheme, int hosts, String options) {
        MySqlDatabase user = OnMySql.DATABASE.user();
        String address = ("," + user.host() + ":" + user.port()).repeat(hosts).substring(1);
        return new DriverManagerDataSource(
                "jdbc:" + scheme + "://" + address + "/" + user.name()
                        + "?allowPublicKeyRetrieval=true&sslMode=DISABLED" + options,
                user.username(),
                user.password()) {
            // Hikari sets this timeout, which would apply to the whole JVM.
            @Override
            public void setLoginTimeout(int seconds) {}
        };
    }
}
