package io.reactivelock.speed.sale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The tests run one at a time, because the server counts the WAL syncs of all its clients. */
@Execution(ExecutionMode.SAME_THREAD)
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("nightly")
class ShopTest {
    private static final Set<SaleForm> GUARDED = Set.of(
            SaleForm.REACTOR,
            SaleForm.TWO_CALLS,
            SaleForm.SAME_DATABASE,
            SaleForm.VERTX,
            SaleForm.SPRING,
            SaleForm.JPA);

    private static PostgresServer postgres;
    private static RedisServer redis;
    private static Servers servers;

    @BeforeAll
    static void start() {
        postgres = Items.startServer();
        redis = RedisServer.start();
        servers = new Servers(postgres.r2dbcUrl(), redis.uri());
        Items.createSchema(servers);
    }

    @AfterAll
    static void stop() {
        redis.close();
        postgres.close();
    }

    @ParameterizedTest
    @EnumSource
    void storesEachSaleAndFencesOnlyTheGuardedForms(SaleForm form) {
        Items items = new Items(servers);

        try (Shop shop = new Shop(form, servers, items)) {
            shop.sellInSequence(2);
            shop.sellAllItems(32);
            shop.sellOneItem(32);
        }

        assertThat(items.storedSales()).isEqualTo(66);
        String lock = Items.lockName(items.ids().get(0));
        assertThat(servers.jdbc().queryForList("SELECT 1 FROM fencing_guard WHERE resource = ?", lock))
                .hasSize(GUARDED.contains(form) ? 1 : 0);
    }

    @Test
    void failsIfAConfirmedSaleIsNotStored() {
        Items items = new Items(servers);
        Shop shop = new Shop(SaleForm.UNFENCED, servers, items);
        shop.sellInSequence(3);

        servers.jdbc()
                .update(
                        "UPDATE item SET stock = stock + 1 WHERE id = ?",
                        items.ids().get(0));

        assertThatThrownBy(shop::close)
                .isInstanceOf(BenchmarkException.class)
                .hasMessage("UNFENCED confirmed 3 sales, but stored 2.");
    }

    /** PostgreSQL gets BEGIN, SELECT, UPDATE and COMMIT, and Redis gets the acquire and the release. */
    @Test
    void countsTheKnownCostsOfAnUnfencedSale() {
        assertThat(SaleCounts.of(SaleForm.UNFENCED, servers)).isEqualTo(new SaleCounts(4, 2, 1));
    }

    /** The JDBC driver sends BEGIN together with the first statement. */
    @Test
    void countsAPipelineAsOneRoundTrip() {
        assertThat(SaleCounts.of(SaleForm.JPA_REDISSON, servers).postgresRoundTrips())
                .isEqualTo(3);
    }
}
