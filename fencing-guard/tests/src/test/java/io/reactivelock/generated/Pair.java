package io.reactivelock.generated;

import java.util.List;
import java.util.stream.Stream;

/**
 * A database product and a driver for it.
 *
 * @param driver the artifact of the driver
 */
public record Pair(Server server, String driver) {
    public static final List<Pair> ALL = List.of(
            new Pair(Server.POSTGRESQL, "r2dbc-postgresql"),
            new Pair(Server.POSTGRESQL, "vertx-pg-client"),
            new Pair(Server.MARIADB, "r2dbc-mariadb"),
            new Pair(Server.MARIADB, "r2dbc-mysql"),
            new Pair(Server.MARIADB, "vertx-mysql-client"),
            new Pair(Server.MYSQL, "r2dbc-mariadb"),
            new Pair(Server.MYSQL, "r2dbc-mysql"),
            new Pair(Server.MYSQL, "vertx-mysql-client"));

    /** The JDBC pairs run only programs, so they share their seeds with the reactive pairs. */
    public static final List<Pair> JDBC = List.of(
            new Pair(Server.POSTGRESQL, "postgresql"),
            new Pair(Server.POSTGRESQL, "postgresql on virtual threads"),
            new Pair(Server.MARIADB, "mariadb-java-client"),
            new Pair(Server.MARIADB, "mariadb-java-client on virtual threads"),
            new Pair(Server.MYSQL, "mysql-connector-j"),
            new Pair(Server.MYSQL, "mysql-connector-j on virtual threads"));

    public static Stream<Pair> of(Server server) {
        return ALL.stream().filter(pair -> pair.server == server);
    }

    public boolean isPostgres() {
        return server == Server.POSTGRESQL;
    }

    public boolean hasVirtualThreads() {
        return driver.endsWith("virtual threads");
    }

    int position() {
        return Math.max(ALL.indexOf(this), JDBC.indexOf(this));
    }

    public boolean isVertx() {
        return driver.startsWith("vertx");
    }

    @Override
    public String toString() {
        return server + " " + driver;
    }
}
