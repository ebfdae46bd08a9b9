package io.reactivelock.spring.shapes;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import reactor.core.publisher.Mono;

/** One database with the tables {@code plain} and {@code strict}, and a view of it from outside the application. */
record Site(String host, int port, String name, String user, String password, boolean isMySql) {

    /** The names of these databases are the same for all tests of a JVM, which use different rows. */
    private static final Map<String, Site> SHARED = new ConcurrentHashMap<>();

    /** Returns a database that has the guard's schema, and enforces {@code strict}. */
    static Site shared(String key) {
        return SHARED.computeIfAbsent(key, first -> create().withGuard());
    }

    /** Returns such a database on MariaDB or MySQL. */
    static Site sharedOnMySql(String key) {
        return SHARED.computeIfAbsent("mysql " + key, first -> {
            Site site = create(MySqlServer.shared());
            MySqlDatabase root = MySqlServer.shared().root(); // with MySQL's binary log, a trigger needs SUPER
            new Site(site.host, site.port, site.name, root.username(), root.password(), true).withGuard();
            return site;
        });
    }

    static Site create(MySqlServer server) {
        MySqlDatabase created = server.newDatabase();
        created.execute(
                "CREATE TABLE plain (sku varchar(80) PRIMARY KEY, sold int NOT NULL)",
                "CREATE TABLE `strict` LIKE plain");
        return new Site(created.host(), created.port(), created.name(), created.username(), created.password(), true);
    }

    static Site create() {
        return create(PostgresServer.shared());
    }

    static Site create(PostgresServer server) {
        String name = "site_" + UUID.randomUUID().toString().replace("-", "");
        new Site(server.host(), server.port(), server.database(), server.username(), server.password(), false)
                .execute("CREATE DATABASE " + name);
        Site site = new Site(server.host(), server.port(), name, server.username(), server.password(), false);
        site.execute("CREATE TABLE plain (sku text PRIMARY KEY, sold int NOT NULL);"
                + " CREATE TABLE strict (LIKE plain INCLUDING ALL); CREATE SCHEMA tenant");
        return site;
    }

    Site withGuard() {
        JdbcFencingGuard guard = JdbcFencingGuard.create(driver());
        guard.createSchema();
        guard.enforce("strict", isMySql ? "CONCAT('item:', sku)" : "'item:' || sku");
        return this;
    }

    Site onPort(int other) {
        return new Site("127.0.0.1", other, name, user, password, isMySql);
    }

    String jdbcUrl() {
        return (isMySql
                        ? "jdbc:mariadb://%s:%d/%s?allowPublicKeyRetrieval=true&sslMode=DISABLED"
                        : "jdbc:postgresql://%s:%d/%s")
                .formatted(host, port, name);
    }

    String r2dbcUrl() {
        return (isMySql
                        ? "r2dbc:mariadb://%s:%s@%s:%d/%s?allowPublicKeyRetrieval=true"
                        : "r2dbc:postgresql://%s:%s@%s:%d/%s")
                .formatted(user, password.isEmpty() ? "none" : password, host, port, name);
    }

    DataSource driver() {
        if (isMySql) {
            return new DriverManagerDataSource(jdbcUrl(), user, password);
        }
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(jdbcUrl());
        source.setUser(user);
        source.setPassword(password);
        return source;
    }

    void execute(String sql) {
        try (Connection connection = driver().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    long number(String sql) {
        try (Connection connection = driver().getConnection();
                ResultSet rows = connection.createStatement().executeQuery(sql)) {
            return rows.next() ? rows.getLong(1) : 0;
        } catch (SQLException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    long sold(String table, String sku) {
        return number("SELECT sold FROM " + table + " WHERE sku = '" + sku + "'");
    }

    boolean hasGuard() {
        return number("SELECT count(to_regclass('fencing_guard'))") == 1;
    }

    /** Does what the next holder does first, while the client still trusts its lease. */
    Mono<Void> overtake(Lease lease) {
        return JdbcFencingGuard.create(driver())
                .advance(lease.name(), new FencingToken(lease.token().value() + 1, new Holder(1, 1)));
    }

    static String newSku() {
        return UUID.randomUUID().toString();
    }

    /** Returns {@link #sale} in the dialect of this database. */
    String ownSale(String table, String sku) {
        return isMySql
                ? "INSERT INTO `" + table + "` VALUES ('" + sku + "', 1) ON DUPLICATE KEY UPDATE sold = sold + 1"
                : sale(table, sku);
    }

    static String sale(String table, String sku) {
        return "INSERT INTO " + table + " AS item VALUES ('" + sku
                + "', 1) ON CONFLICT (sku) DO UPDATE SET sold = item.sold + 1";
    }
}
