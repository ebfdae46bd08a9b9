package io.reactivelock.quarkustests;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.reactivelock.quarkustests.ShopProcess.Sale;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Interrupts a holder between its read and its write, while another process sells the same item. */
class TwoProcessesTest {
    /** More than the size of the pools, so that a leaked connection fails the test. */
    private static final int ROUNDS = 3;

    private final Map<String, String> settings = new HashMap<>(new ShopServers().start());
    private final RedisClient redisClient = RedisClient.create(settings.get("quarkus.redis.hosts"));
    private final RedisCommands<String, String> redis = redisClient.connect().sync();
    private Connection database;

    @BeforeEach
    void createTables() throws SQLException {
        settings.putAll(Map.of(
                "quarkus.hibernate-orm.schema-management.strategy", "none",
                "quarkus.datasource.reactive.max-size", "2",
                "quarkus.datasource.jdbc.max-size", "2",
                "quarkus.transaction-manager.default-transaction-timeout", "10m",
                "reactive-lock.defaults.lease-time", "30m",
                "reactive-lock.defaults.wait-time", "2m"));
        database = DriverManager.getConnection(
                settings.get("quarkus.datasource.jdbc.url"),
                settings.get("quarkus.datasource.username"),
                settings.get("quarkus.datasource.password"));
        try (Statement statement = database.createStatement()) {
            statement.execute("CREATE TABLE IF NOT EXISTS item (sku varchar(255) PRIMARY KEY, sold int NOT NULL)");
            statement.execute("CREATE TABLE IF NOT EXISTS receipt (id varchar(255) PRIMARY KEY, sku varchar(255))");
        }
    }

    @AfterEach
    void disconnect() throws SQLException {
        redisClient.shutdown();
        database.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"reactive", "orm"})
    void losesUpdatesOnlyWithoutFencing(String application) throws Exception {
        String fenced = newItem();
        String unfenced = newItem();
        String expired = newItem();
        String abandoned = newItem();
        try (ShopProcess first = new ShopProcess(application, settings);
                ShopProcess second = new ShopProcess(application, settings)) {
            first.awaitStartup();
            second.awaitStartup();
            for (int round = 0; round < ROUNDS; round++) {
                sellWithDeletedLock(first, second, "unfenced", unfenced);
                sellWithDeletedLock(first, second, "fenced", fenced);
                sellWithExpiredLease(first, second, expired);
                sellWithDisconnect(first, second, abandoned);
            }
        }

        System.out.printf(
                "%s on %s, updates lost in %d rounds: deleted lock %d (unfenced %d), expired lease %d, disconnect %d%n",
                application, System.getProperty("shop.database"), ROUNDS, lost(fenced), lost(unfenced), lost(expired), lost(abandoned));
        assertThat(lost(unfenced)).as("the control").isEqualTo(ROUNDS);
        assertThat(lost(fenced)).isZero();
        assertThat(sold(fenced)).isPositive();
        assertThat(lost(expired)).isZero();
        assertThat(sold(expired)).isEqualTo(ROUNDS);
        assertThat(lost(abandoned)).isZero();
        assertThat(sold(abandoned)).isBetween(ROUNDS, 2 * ROUNDS);
    }

    /** The store loses a long lease, as in a failover. Its holder cannot notice, so only the fence protects the item. */
    private void sellWithDeletedLock(ShopProcess paused, ShopProcess other, String method, String sku) throws Exception {
        Sale stale = paused.begin(method, sku);
        paused.signal("STOP");
        assertThat(redis.del(redis.keys("*" + sku + "*").toArray(String[]::new))).isPositive();
        Sale next = other.request(method, sku);
        if (next.awaitRead()) {
            assertThat(next.pay().status()).isEqualTo(200);
        } else {
            // Hibernate Reactive checks first, so the paused transaction keeps the fence while its lease has time left.
            assertThat(next.status()).isEqualTo(503);
        }
        paused.signal("CONT");
        assertThat(stale.pay().status()).isIn(200, 409, 503);
    }

    /** The pause outlasts the lease, and the other process must take over without the holder's help. */
    private static void sellWithExpiredLease(ShopProcess paused, ShopProcess other, String sku) throws Exception {
        Sale stale = paused.begin("expiring", sku);
        paused.signal("STOP");
        assertThat(other.begin("fenced", sku).pay().status()).isEqualTo(200);
        paused.signal("CONT");
        assertThat(stale.pay().status()).isNotEqualTo(200);
    }

    /** The abandoned sale may commit or roll back, but must release its lock. */
    private static void sellWithDisconnect(ShopProcess holder, ShopProcess other, String sku) throws Exception {
        Sale abandoned = holder.begin("fenced", sku);
        abandoned.disconnect();
        abandoned.pay();
        assertThat(other.begin("fenced", sku).pay().status()).isEqualTo(200);
    }

    private String newItem() throws SQLException {
        String sku = UUID.randomUUID().toString();
        try (PreparedStatement insert = database.prepareStatement("INSERT INTO item (sku, sold) VALUES (?, 0)")) {
            insert.setString(1, sku);
            insert.execute();
        }
        return sku;
    }

    private int lost(String sku) throws SQLException {
        return number("SELECT count(*) FROM receipt WHERE sku = ?", sku) - sold(sku);
    }

    private int sold(String sku) throws SQLException {
        return number("SELECT sold FROM item WHERE sku = ?", sku);
    }

    private int number(String sql, String sku) throws SQLException {
        try (PreparedStatement query = database.prepareStatement(sql)) {
            query.setString(1, sku);
            ResultSet row = query.executeQuery();
            row.next();
            return row.getInt(1);
        }
    }
}
