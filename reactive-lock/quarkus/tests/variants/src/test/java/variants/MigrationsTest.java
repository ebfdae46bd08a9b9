package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testservers.PostgresServer;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import javax.sql.DataSource;
import org.jboss.shrinkwrap.api.asset.StringAsset;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An earlier release has enforced a table, which this release migrates with both tools. */
@QuarkusTestResource(value = MigrationsTest.Database.class, restrictToAnnotatedClass = true)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MigrationsTest {
    private static final String ITEM = "CREATE TABLE item AS SELECT 'apple'::text AS sku, 0 AS sold";
    private static final String SELL = "UPDATE item SET sold = sold + 1 RETURNING sold";

    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with(
                    "agroal", "jdbc-postgresql", "flyway", "flyway-postgresql", "liquibase")
            .withApplicationRoot(jar -> jar.addClasses(Applications.class, Databases.class)
                    .addAsResource(new StringAsset("UPDATE item SET sold = sold + 10"), "db/migration/V2__sell.sql")
                    .addAsResource(
                            new StringAsset(
                                    "--liquibase formatted sql\n--changeset shop:1\nUPDATE item SET sold = sold + 100"),
                            "db/changes.sql"))
            .overrideConfigKey("quarkus.flyway.migrate-at-start", "true")
            .overrideConfigKey("quarkus.flyway.baseline-on-migrate", "true")
            .overrideConfigKey("quarkus.liquibase.migrate-at-start", "true")
            .overrideConfigKey("quarkus.liquibase.change-log", "db/changes.sql")
            .overrideConfigKey("reactive-lock.store", "jdbc")
            .overrideConfigKey("reactive-lock.fencing.enforce.item", "CONCAT('item:', sku)");

    public static class Database implements QuarkusTestResourceLifecycleManager {
        private PostgresServer postgres;

        @Override
        public Map<String, String> start() {
            postgres = PostgresServer.start();
            String enforce = "SELECT fencing_guard_enforce('item', $$CONCAT('item:', sku)$$)";
            return Map.of(
                    "quarkus.datasource.jdbc.url",
                    Databases.create(postgres, "shop", Databases.guardScript(), ITEM, enforce));
        }

        @Override
        public void stop() {
            postgres.close();
        }
    }

    @Singleton
    static class Sales {
        @Inject
        DataSource pool;

        @Locked("item:apple")
        String sell() throws SQLException {
            return Applications.query(pool, SELL);
        }
    }

    @Inject
    Sales sales;

    @Inject
    DataSource pool;

    @Test
    @Order(1)
    void onlyMigrationsAndHoldersWriteToAnEnforcedTable() throws SQLException {
        assertThatThrownBy(() -> Applications.query(pool, SELL)).hasMessageContaining("did not pass the guard");
        assertThat(sales.sell()).isEqualTo("111");
        assertThat(Applications.query(
                        pool, "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE '%migration'"))
                .isEqualTo("0");
    }

    @Test
    @Order(2)
    void restoresBothSchemasAndTheEnforcementAfterAClean() throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public; " + ITEM);
        }

        assertThat(sales.sell()).isEqualTo("1");
        assertThatThrownBy(() -> Applications.query(pool, SELL)).hasMessageContaining("did not pass the guard");
    }
}
