package io.reactivelock.fencing.r2dbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.internal.postgresql.SentSql;
import io.reactivelock.testservers.PostgresExtension;
import io.reactivelock.testservers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The query plans of fenced statements. A fence in the condition is safe if the plan evaluates it once, before the
 * first row. The statement then locks the fence before the user's rows, and writes nothing without that lock.
 */
@Tag("full")
class FencedPlanTest {
    private static final FencingToken TOKEN = Database.token(33);

    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    private final Database database = Database.create(POSTGRES.server());
    private Connection connection;

    @BeforeEach
    void connect() throws SQLException {
        database.execute(
                "CREATE TABLE stock (sku text, part int, units int, PRIMARY KEY (sku, part)) PARTITION BY LIST (part)");
        database.execute("CREATE TABLE stock_0 PARTITION OF stock FOR VALUES IN (0)");
        database.execute("CREATE TABLE stock_1 PARTITION OF stock FOR VALUES IN (1)");
        PostgresServer server = POSTGRES.server();
        connection = DriverManager.getConnection(
                "jdbc:postgresql://" + server.host() + ":" + server.port() + "/" + server.database()
                        + "?preferQueryMode=simple&currentSchema=" + database.schema(),
                server.username(),
                server.password());
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
        database.execute("DROP SCHEMA " + database.schema() + " CASCADE");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "UPDATE balance SET amount = 1 WHERE resource = $1",
                "UPDATE balance SET amount = 1 WHERE resource = $1 OR amount > 3",
                "UPDATE balance SET amount = 1",
                "UPDATE balance SET amount = (SELECT count(*) FROM log WHERE log.resource = balance.resource) WHERE resource = $1",
                "UPDATE balance SET amount = seq.token FROM log AS seq WHERE seq.resource = balance.resource",
                "UPDATE balance SET amount = 1 WHERE EXISTS (SELECT FROM log WHERE log.resource = balance.resource)",
                "DELETE FROM balance USING log WHERE log.resource = balance.resource AND log.op = $1",
                "DELETE FROM log WHERE resource = $1",
                "UPDATE stock SET units = 1 WHERE sku = $1",
                "UPDATE stock SET units = 1 WHERE sku = $1 AND part = 1",
                "UPDATE stock SET part = 1 WHERE sku = $1 AND part = 0",
            })
    void evaluatesTheFenceOnceBeforeTheFirstRow(String sql) throws SQLException { // E1, E15
        String fenced = SentSql.update(sql).sql();
        int parameters = SentSql.update(sql).first();
        try (Statement statement = connection.createStatement()) {
            statement.execute("PREPARE fenced AS " + fenced);
            for (String mode : List.of("force_custom_plan", "force_generic_plan")) {
                statement.execute("SET plan_cache_mode = " + mode);
                String plan = explain(statement, parameters == 0 ? "" : "'a', ");

                assertThat(plan).contains("One-Time Filter: COALESCE").contains("LockRows");
                // The filter is above every scan of the user's tables.
                assertThat(plan.substring(0, plan.indexOf("One-Time Filter: COALESCE")))
                        .doesNotContainPattern("Scan (using \\w+ )?on (balance|log|stock)");
            }
        }
    }

    private static String explain(Statement statement, String own) throws SQLException {
        StringBuilder plan = new StringBuilder();
        try (ResultSet lines = statement.executeQuery(
                "EXPLAIN (COSTS OFF) EXECUTE fenced(" + own + "'order:1', 33, '" + TOKEN.holder() + "')")) {
            while (lines.next()) {
                plan.append(lines.getString(1)).append('\n');
            }
        }
        return plan.toString();
    }
}
