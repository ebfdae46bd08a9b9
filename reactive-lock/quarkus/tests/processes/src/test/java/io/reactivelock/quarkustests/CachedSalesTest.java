package io.reactivelock.quarkustests;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two processes compete for one entity, which each keeps in its own second-level cache. */
class CachedSalesTest {
    private final Map<String, String> settings = new HashMap<>(new ShopServers().start());

    @ParameterizedTest
    @ValueSource(strings = {"reactive", "orm"})
    void losesSalesOnlyWithoutTheBypass(String application) throws SQLException {
        settings.put("quarkus.hibernate-orm.schema-management.strategy", "none");
        settings.put("reactive-lock.defaults.lease-time", "5m");
        settings.put("reactive-lock.defaults.wait-time", "2m");
        assertThat(stored(application, 1000)).isEqualTo(1000);

        settings.put("reactive-lock.hibernate.bypass-cache", "false");
        assertThat(stored(application, 100)).as("the control").isLessThan(100);
    }

    /** Returns how many of the sales are in the database. Each of them must be confirmed. */
    private int stored(String application, int sales) throws SQLException {
        try (Connection database = DriverManager.getConnection(
                        settings.get("quarkus.datasource.jdbc.url"),
                        settings.get("quarkus.datasource.username"),
                        settings.get("quarkus.datasource.password"));
                Statement statement = database.createStatement();
                QuarkusApplication first = new QuarkusApplication(application, settings);
                QuarkusApplication second = new QuarkusApplication(application, settings)) {
            statement.execute("DROP TABLE IF EXISTS stock");
            statement.execute("CREATE TABLE stock (sku varchar(255) PRIMARY KEY, sold int NOT NULL)");
            statement.execute("INSERT INTO stock VALUES ('apple', 0)");
            first.awaitStartup();
            second.awaitStartup();
            // With Hibernate Reactive, only a read without a lock fills the cache.
            CompletableFuture.allOf(first.read(), second.read()).join();
            for (int sold = 0; sold < sales; sold += 2) {
                CompletableFuture.allOf(first.sell(), second.sell()).join();
            }
            try (ResultSet row = statement.executeQuery("SELECT sold FROM stock")) {
                row.next();
                return row.getInt(1);
            }
        }
    }
}
