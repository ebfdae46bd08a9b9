package io.reactivelock.conformance;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.testservers.MySqlDatabase;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.MySqlServer;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** The database that all scenarios of a JVM share. Its pool and guards are separate from those of the subject. */
final class Bank {
    /** The database rejects each advance of a name with this prefix. */
    static final String BROKEN = "broken:";

    private static final Map<Server, Bank> BANKS = new EnumMap<>(Server.class);

    final Address address;
    final HikariDataSource pool;
    final JdbcFencingGuard guard;

    /** Gives up at once if a transaction has locked the fence. */
    final JdbcFencingGuard impatientGuard;

    /** The administrator's address avoids the delay that a test run may add to the subject's. */
    private Bank(Address address, Address administrator) {
        this.address = address;
        this.pool = administrator.jdbcPool(100);
        this.guard = JdbcFencingGuard.create(pool, Fixture.PATIENT);
        this.impatientGuard = JdbcFencingGuard.create(pool, Fixture.PATIENT.lockTimeout(Duration.ofMillis(100)));
        guard.createSchema();
        execute("CREATE TABLE account (name varchar(100) PRIMARY KEY, balance bigint NOT NULL)");
        execute("CREATE TABLE ledger (account varchar(100) NOT NULL)");
        execute("ALTER TABLE fencing_guard ADD CONSTRAINT broken CHECK (resource NOT LIKE '" + BROKEN + "%')");
        guard.enforce("ledger", "account");
    }

    static synchronized Bank on(Server server) {
        return BANKS.computeIfAbsent(server, key -> key == Server.POSTGRESQL ? onPostgres() : onMySql(key));
    }

    private static Bank onPostgres() {
        PostgresServer server = PostgresServer.shared();
        String name = "conformance_" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
        try (HikariDataSource first =
                address(server.direct(), server.database()).jdbcPool(1)) {
            execute(first, "CREATE DATABASE " + name);
        }
        return new Bank(address(server, name), address(server.direct(), name));
    }

    private static Bank onMySql(Server product) {
        MySqlServer server = MySqlServer.shared(MySqlFlavour.valueOf(product.name()));
        MySqlDatabase database = server.newDatabase();
        return new Bank(
                address(product, database), address(product, server.direct().rootIn(database)));
    }

    private static Address address(PostgresServer server, String database) {
        String password = server.password().isEmpty() ? "unused" : server.password();
        return new Address(Server.POSTGRESQL, server.host(), server.port(), database, server.username(), password);
    }

    private static Address address(Server server, MySqlDatabase of) {
        return new Address(server, of.host(), of.port(), of.name(), of.username(), of.password());
    }

    boolean isPostgres() {
        return address.server() == Server.POSTGRESQL;
    }

    String sessionQuery() {
        return isPostgres() ? "SELECT pg_backend_pid()" : "SELECT connection_id()";
    }

    void terminate(long session) {
        execute(isPostgres() ? "SELECT pg_terminate_backend(" + session + ")::int" : "KILL " + session);
    }

    /** Runs a statement in auto-commit mode, and returns the first column of its rows. */
    List<Long> execute(String sql) {
        return execute(pool, sql);
    }

    private static List<Long> execute(HikariDataSource pool, String sql) {
        try (Connection connection = pool.getConnection()) {
            return execute(connection, sql);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    static List<Long> execute(Connection connection, String sql) throws SQLException {
        List<Long> values = new ArrayList<>();
        try (Statement statement = connection.createStatement()) {
            if (statement.execute(sql)) {
                for (ResultSet rows = statement.getResultSet(); rows.next(); ) {
                    values.add(rows.getLong(1));
                }
            }
        }
        return values;
    }
}
