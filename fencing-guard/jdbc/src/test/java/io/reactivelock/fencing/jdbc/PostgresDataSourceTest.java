package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.ProxyHints;
import io.reactivelock.testservers.PgBouncer;
import io.reactivelock.testservers.PgBouncerExtension;
import io.reactivelock.testservers.PostgresExtension;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class PostgresDataSourceTest extends DataSourceContract {
    @RegisterExtension
    static final PostgresExtension SERVER = new PostgresExtension();

    private static Database shared;

    PostgresDataSourceTest() {
        super(shared, Driver.POSTGRESQL);
    }

    @BeforeAll
    static void create() {
        shared = Database.create(SERVER.server());
    }

    @Test
    void fencesAQueryThatWritesThroughAFunction() { // W3
        database.execute("CREATE FUNCTION sell() RETURNS void LANGUAGE sql AS $$" + Writer.sql(resource) + "$$");

        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    new JdbcTemplate(fenced).execute("SELECT sell()");
                    overtake(lease);
                    new JdbcTemplate(fenced).execute("SELECT sell()");
                }))
                .isInstanceOf(StaleTokenException.class);
        assertThat(amount()).isOne();
    }

    @Test
    void runsMaintenanceThatNoTransactionMayContain() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    new JdbcTemplate(fenced).execute("VACUUM log");
                    overtake(lease);
                    new JdbcTemplate(fenced).execute("VACUUM log");
                }))
                .isInstanceOf(StaleTokenException.class);
    }

    @Test
    @Tag("full")
    @ExtendWith(PgBouncerExtension.class)
    void behindAPoolerOnlyAProcedureThatCommitsIsRefused() { // E23
        String call = committingProcedure(sleepInProcedure(0));
        try (PgBouncer bouncer = PgBouncer.start(SERVER.server(), shared.schema(), "transaction")) {
            JdbcTemplate pooled = new JdbcTemplate(JdbcFencingGuard.create(new DriverManagerDataSource(
                            "jdbc:postgresql://127.0.0.1:" + bouncer.port() + "/"
                                    + SERVER.server().database() + "?prepareThreshold=0",
                            SERVER.server().username(),
                            SERVER.server().password()))
                    .dataSource());

            blocking.runWithLock(request, lease -> pooled.execute("DO $$BEGIN " + Writer.sql(resource) + "; END$$"));
            assertThatThrownBy(() -> blocking.runWithLock(request, lease -> pooled.execute(call)))
                    .isInstanceOf(FencingGuardException.class)
                    .hasMessageContaining("HeldLock.unfenced");
        }

        assertThat(amount()).isOne();
    }

    @Test
    void refusesAWriteBehindACommitInOneText() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection();
                            Statement statement = connection.createStatement()) {
                        connection.setAutoCommit(false);
                        statement.execute("COMMIT; " + Writer.sql(resource));
                    }
                }))
                .hasMessageContaining("must not follow the end");

        assertThat(amount()).isZero();
    }

    @Test
    void checksACopyThatBeginsTheTransactionItself() { // W3
        assertThatThrownBy(() -> blocking.runWithLock(request, lease -> {
                    try (Connection connection = fenced.getConnection()) {
                        connection.setAutoCommit(false);
                        CopyManager copy = connection.unwrap(PGConnection.class).getCopyAPI();
                        copy.copyIn("COPY log (resource) FROM STDIN", new StringReader(resource));
                        connection.commit();
                        copy.copyIn("COPY log (resource) FROM STDIN", new StringReader(resource));
                        overtake(lease);
                        connection.commit();
                    }
                }))
                .isInstanceOf(StaleTokenException.class);

        assertThat(database.number("SELECT count(*) FROM log WHERE resource = '" + resource + "'"))
                .isOne();
    }

    @Test
    void nativeImageHintsListEveryProxy() throws IOException {
        List<Object> proxies = blocking.withLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                return List.of(
                        connection,
                        connection.createStatement(),
                        connection.prepareStatement("SELECT 1"),
                        connection.prepareCall("SELECT 1"),
                        connection.getMetaData(),
                        connection.getMetaData().getTableTypes());
            } catch (SQLException e) {
                throw new AssertionError(e);
            }
        });

        ProxyHints.assertNamed("fencing-guard-jdbc", proxies);
    }

    @Test
    void bindsALargeObjectBeforeTheFirstStatement() throws SQLException {
        database.execute("CREATE TABLE picture (content oid)");
        blocking.runWithLock(request, lease -> {
            try (Connection connection = fenced.getConnection()) {
                connection.setAutoCommit(false);
                PreparedStatement insert = connection.prepareStatement("INSERT INTO picture VALUES (?)");
                insert.setBlob(1, new ByteArrayInputStream(new byte[3]));
                insert.execute();
                connection.commit();
            }
        });

        assertThat(database.number("SELECT length(lo_get(content))::bigint FROM picture"))
                .isEqualTo(3);
    }
}
