package io.reactivelock.conformance;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.PostgresServer;

/**
 * The location and the credentials of a database.
 *
 * @param isPooler whether it leads to PgBouncer, for which the drivers must not name their statements
 */
public record Address(
        Server server, String host, int port, String database, String username, String password, boolean isPooler) {
    public Address(Server server, String host, int port, String database, String username, String password) {
        this(server, host, port, database, username, password, false);
    }

    public static Address of(PostgresServer server, String database) {
        String password = server.password().isEmpty() ? "unused" : server.password();
        return new Address(Server.POSTGRESQL, server.host(), server.port(), database, server.username(), password);
    }

    public String jdbcUrl() {
        return server == Server.POSTGRESQL
                ? "jdbc:postgresql://%s:%d/%s?user=%s&password=%s".formatted(host, port, database, username, password)
                        + (isPooler ? "&prepareThreshold=0" : "")
                : mySql().jdbcUrl();
    }

    public String r2dbcUrl() {
        return switch (server) {
            case POSTGRESQL -> "r2dbc:" + vertxUri() + (isPooler ? "?preparedStatementCacheQueries=0" : "");
            case MARIADB -> mySql().r2dbcMariadbUrl();
            case MYSQL -> mySql().r2dbcMysqlUrl();
        };
    }

    public String vertxUri() {
        return server == Server.POSTGRESQL
                ? "postgresql://%s:%s@%s:%d/%s".formatted(username, password, host, port, database)
                : mySql().vertxUri();
    }

    /** Returns a pool that connects only on demand. The caller closes it. */
    public HikariDataSource jdbcPool(int size) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(jdbcUrl());
        pool.setMinimumIdle(0);
        pool.setMaximumPoolSize(size);
        pool.setConnectionTimeout(Patience.LIMIT.toMillis());
        return pool;
    }

    Address at(String otherHost, int otherPort, boolean isPooler) {
        return new Address(server, otherHost, otherPort, database, username, password, isPooler);
    }

    private MySqlDatabase mySql() {
        return new MySqlDatabase(host, port, database, username, password);
    }
}
