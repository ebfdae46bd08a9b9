package io.reactivelock.fencing.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.ProxyHints;
import io.reactivelock.testservers.PostgresExtension;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.jdbc.core.JdbcTemplate;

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
