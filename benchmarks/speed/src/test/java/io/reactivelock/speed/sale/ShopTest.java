package io.reactivelock.speed.sale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.speed.harness.BenchmarkException;
import io.reactivelock.testservers.MySqlFlavour;
import io.reactivelock.testservers.RedisServer;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The tests run one at a time, because the server counts the WAL syncs of all its clients. */
@Execution(ExecutionMode.SAME_THREAD)
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("nightly")
class ShopTest {
    private static final Set<SaleForm> UNGUARDED = Set.of(
            SaleForm.UNFENCED,
            SaleForm.NO_LOCK,
            SaleForm.OWN_FENCE,
            SaleForm.REACTOR_REDISSON_FENCED,
            SaleForm.TRANSFER_REDISSON_FENCED,
            SaleForm.SPRING_INTEGRATION,
            SaleForm.SHEDLOCK);

    private static SaleDatabase postgres;
    private static RedisServer redis;
    private static Servers servers;

    @BeforeAll
    static void start() {
        redis = RedisServer.start();
        postgres = SaleDatabase.start(Product.POSTGRESQL, redis.uri());
        servers = postgres.servers();
    }

    @AfterAll
    static void stop() {
        redis.close();
        postgres.close();
    }

    @ParameterizedTest
    @EnumSource
    void storesEachSaleAndFencesOnlyTheGuardedForms(SaleForm form) {
        assertSells(form, servers);
    }

    @ParameterizedTest
    @EnumSource
    void sellsOnMySqlAndMariaDb(MySqlFlavour flavour) {
        flavour.missingExecutable().ifPresent(Assumptions::abort);
        Product product = Product.valueOf(flavour.name());

        try (SaleDatabase database = SaleDatabase.start(product, redis.uri())) {
            product.forms().forEach(form -> assertSells(form, database.servers()));
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ENFORCED")
    void createsAFenceForEachNewName(SaleForm form) {
        String countFences = "SELECT (SELECT count(*) FROM fencing_guard) + (SELECT count(*) FROM own_fence)";
        boolean fenced = form == SaleForm.OWN_FENCE
                || form == SaleForm.REACTOR_REDISSON_FENCED
                || form == SaleForm.TRANSFER_REDISSON_FENCED
                || (form != form.baseline() && !UNGUARDED.contains(form));
        int names = form.baseline() == SaleForm.TRANSFER_REDISSON ? 80 : 40;
        try (Shop shop = new Shop(form, servers)) {
            shop.sell(Load.LONE, 1);
            long before = servers.jdbc().queryForObject(countFences, Long.class);

            shop.sell(Load.NEW_NAMES, 20);
            shop.sell(Load.NEW_NAMES_IN_TURN, 20);

            assertThat(servers.jdbc().queryForObject(countFences, Long.class)).isEqualTo(before + (fenced ? names : 0));
        }
    }

    @Test
    void fenceByHandRejectsAStaleToken() {
        Items items = new Items(servers, ItemTable.PLAIN);
        try (Shop shop = new Shop(SaleForm.OWN_FENCE, servers, items)) {
            shop.sell(Load.LONE, 2);
            JdbcSale sale = new JdbcSale(new DriverManagerDataSource(servers.jdbcUrl()));

            assertThatThrownBy(() -> sale.sell(Order.of(items.ids().get(0)), OptionalLong.of(1)))
                    .hasMessageContaining("the token 1 is stale");
        }
    }

    @Test
    void upsertRejectsAStaleToken() {
        Items items = new Items(servers, ItemTable.PLAIN);
        servers.jdbc().update("INSERT INTO own_fence VALUES (?, 2)", items.ids().get(0));

        try (Shop shop = new Shop(SaleForm.REACTOR_REDISSON_FENCED, servers, items)) {
            assertThatThrownBy(() -> shop.sell(Load.LONE, 1)).hasMessage("The token 1 is stale.");
        }
    }

    /** The class path also has the backend for Redis, which the auto-configuration must not choose. */
    @Test
    void starterKeepsItsLocksInTheDatabaseAndAdvancesInTheGrant() {
        assertThat(SaleCounts.durableCommits(SaleForm.STARTER, servers)).isEqualTo(2);
        assertThat(servers.jdbc().queryForList("SELECT 1 FROM reactive_lock")).isNotEmpty();
    }

    @Test
    void enforcedTableRejectsAnUnguardedSale() {
        Items items = new Items(servers, ItemTable.ENFORCED);
        String sale =
                "UPDATE enforced_item SET stock = 0 WHERE id = " + items.ids().get(0);

        assertThatThrownBy(() -> servers.jdbc().update(sale)).hasMessageContaining("FG005");
    }

    private static void assertSells(SaleForm form, Servers servers) {
        Items items = new Items(servers, form.table());

        try (Shop shop = new Shop(form, servers, items)) {
            shop.sell(Load.LONE, 2);
            shop.sell(Load.ITEMS, 32);
            shop.sell(form.bears(Load.HOT) ? Load.HOT : Load.IN_TURN, 32);
            shop.sell(form.bears(Load.HOT_CLIENTS) ? Load.HOT_CLIENTS : Load.FOUR_ITEMS, 32);
        }

        assertThat(items.storedSales()).isEqualTo(98);
        String lock = Order.of(items.ids().get(0)).lockName();
        assertThat(servers.jdbc().queryForList("SELECT 1 FROM fencing_guard WHERE resource = ?", lock))
                .hasSize(form == form.baseline() || UNGUARDED.contains(form) ? 0 : 1);
    }

    @Test
    void failsIfAConfirmedSaleIsNotStored() {
        Items items = new Items(servers, ItemTable.PLAIN);
        Shop shop = new Shop(SaleForm.UNFENCED, servers, items);
        shop.sell(Load.LONE, 3);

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
        assertThat(SaleCounts.trips(SaleForm.UNFENCED, servers)).isEqualTo(new SaleCounts.Trips(4, 2));
        assertThat(SaleCounts.durableCommits(SaleForm.UNFENCED, servers)).isOne();
    }

    /** The JDBC driver sends BEGIN together with the first statement. */
    @Test
    void countsAPipelineAsOneRoundTrip() {
        assertThat(SaleCounts.trips(SaleForm.JPA_REDISSON, servers).database()).isEqualTo(3);
    }
}
