package variants;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.util.Map;

/** Gives an application four databases with an item. Only {@code archive} lacks the guard's schema. */
public final class SeveralDatabases implements QuarkusTestResourceLifecycleManager {
    private static final String ITEM = "CREATE TABLE item AS SELECT 0 AS sold";
    private static final String READ_ONLY = "&options=-c%20default_transaction_read_only=on";

    private PostgresServer postgres;

    @Override
    public Map<String, String> start() {
        postgres = PostgresServer.start();
        String shop = Databases.create(postgres, "shop", Databases.guardScript(), ITEM, """
                CREATE ROLE clerk LOGIN PASSWORD 'clerk';
                REVOKE CREATE ON SCHEMA public FROM PUBLIC;
                GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO clerk""");
        String archive = Databases.create(postgres, "archive", ITEM);
        String ledger = Databases.create(postgres, "ledger", Databases.guardScript(), ITEM);
        return Map.of(
                "reactive-lock.redis.url",
                RedisServer.shared().uri(),
                "quarkus.datasource.jdbc.url",
                shop.replaceFirst("\\?.*", "?user=clerk&password=clerk"),
                "quarkus.datasource.ledger.jdbc.url",
                ledger,
                "quarkus.datasource.ledger-replica.jdbc.url",
                ledger + READ_ONLY,
                "quarkus.datasource.lagging.jdbc.url",
                Databases.create(postgres, "lagging", Databases.guardScript(), ITEM) + READ_ONLY,
                "quarkus.datasource.archive.jdbc.url",
                archive,
                "quarkus.datasource.audit.jdbc.url",
                archive,
                "quarkus.datasource.replica.jdbc.url",
                shop + READ_ONLY);
    }

    @Override
    public void stop() {
        postgres.close();
    }
}
