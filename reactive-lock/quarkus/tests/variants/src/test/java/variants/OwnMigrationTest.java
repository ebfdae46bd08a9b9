package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quarkus.runtime.StartupEvent;
import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.LockClient;
import io.reactivelock.quarkus.Locked;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.Instance;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jboss.shrinkwrap.api.asset.StringAsset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The application runs Flyway itself, on an empty database. */
@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class OwnMigrationTest {
    private static final String SELL = "UPDATE item SET sold = sold + 1 RETURNING sold";

    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with(
                    "agroal", "jdbc-postgresql", "flyway", "flyway-postgresql")
            .withApplicationRoot(jar -> jar.addClasses(Applications.class, DatabaseOnly.class)
                    .addAsResource(
                            new StringAsset("CREATE TABLE item AS SELECT 'apple'::text AS sku, 0 AS sold"),
                            "db/migration/V1__item.sql"))
            .overrideConfigKey("reactive-lock.fencing.enforce.item", "CONCAT('item:', sku)");

    @Singleton
    static class Sales {
        /** Finds Flyway by name, because the other applications of this module must not have it. */
        void migrate(@Observes StartupEvent event, Instance<Object> beans) throws ReflectiveOperationException {
            Class<?> flyway = Class.forName("org.flywaydb.core.Flyway");
            flyway.getMethod("migrate").invoke(beans.select(flyway).get());
        }

        @Locked("item:apple")
        String sell(DataSource pool) throws SQLException {
            return Applications.query(pool, SELL);
        }
    }

    @Inject
    Sales sales;

    @Inject
    DataSource pool;

    /** On its own, this would have the schemas prepared before the application's observers. */
    @Inject
    LockClient locks;

    @Test
    void preparesTheSchemasAfterTheMigration() throws SQLException {
        assertThatThrownBy(() -> Applications.query(pool, SELL)).hasMessageContaining("did not pass the guard");
        assertThat(sales.sell(pool)).isEqualTo("1");
    }
}
