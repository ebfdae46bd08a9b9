package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.quarkus.Locked;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The application starts before its first migration, and leaves its connections in a tenant's schema. */
@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class LateMigrationTest {
    private static final String SCHEMAS = "SELECT string_agg(schemaname, ' ') FROM pg_tables"
            + " WHERE tablename IN ('fencing_guard', 'reactive_lock')";

    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql", "flyway", "flyway-postgresql")
            // The lock store keeps two of them.
            .overrideConfigKey("quarkus.datasource.jdbc.max-size", "4");

    @Singleton
    static class Sales {
        @Inject
        DataSource pool;

        @Locked("item")
        String sell() throws SQLException {
            return Applications.query(pool, "UPDATE north.item SET sold = sold + 1 RETURNING sold");
        }
    }

    @Inject
    Sales sales;

    @Inject
    DataSource pool;

    @Test
    void theFirstLockedCallCreatesTheTablesWhereConnectionsStart() throws SQLException {
        assertThat(Applications.query(pool, SCHEMAS)).isNull();
        try (Connection first = pool.getConnection();
                Connection second = pool.getConnection()) {
            first.createStatement().execute("CREATE SCHEMA north; CREATE TABLE north.item AS SELECT 0 AS sold");
            first.setSchema("north");
            second.setSchema("north");
        }

        assertThat(sales.sell()).isEqualTo("1");
        assertThat(Applications.query(pool, SCHEMAS)).isEqualTo("public public");
    }
}
