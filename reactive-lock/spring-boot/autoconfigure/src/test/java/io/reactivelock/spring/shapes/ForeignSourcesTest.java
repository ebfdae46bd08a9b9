package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.blocking.HeldLock;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.spring.internal.pools.PoolState;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import javax.sql.DataSource;
import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Sources of other libraries that own the transaction, or that parse each statement. */
@Tag("nightly")
class ForeignSourcesTest {
    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    private final Site main = Site.shared("main");
    private final String sku = Site.newSku();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rejectsLockedWorkInTheTransactionOfAnUnknownWrapper(boolean handlesClose) {
        SharingSource source = new SharingSource(shop.pool(main), handlesClose);
        shop.start(source);
        String earlier = Site.newSku();

        source.inTransaction(() -> {
            shop.sale("plain", earlier).run();
            assertThatThrownBy(() -> shop.sales().locked(sku, shop.sale("plain", sku)))
                    .hasStackTraceContaining("cannot use the pool 'dataSource': it manages its own transactions");
            shop.sale("plain", earlier).run();
        });

        assertThat(main.sold("plain", earlier)).as("the wrapper's other writes").isEqualTo(2);
        assertThat(main.sold("plain", sku)).isZero();
        shop.sales().transactional(sku, shop.sale("plain", sku));
        assertThat(main.sold("plain", sku)).isOne();
        assertThat(Applications.pools(shop.context())).containsEntry("dataSource", PoolState.SHARED);
    }

    @Test
    void fencesAnUnknownWrapperOfAPoolWithoutAutoCommit() {
        HikariDataSource pool = shop.pool(main);
        pool.setAutoCommit(false);
        shop.start(before(pool, sql -> {}));

        shop.sales().transactional(sku, shop.sale("plain", sku));

        assertThatThrownBy(() -> shop.sales().transactional(sku, shop.staleSale(main, sku)))
                .isInstanceOf(StaleTokenException.class);
        assertThat(main.sold("plain", sku)).isOne();
    }

    @Test
    void theDependencyAloneSendsNoSql() {
        List<String> sent = new CopyOnWriteArrayList<>();
        try (ConfigurableApplicationContext context =
                Applications.start(beans -> JdbcShop.primary(beans, () -> before(main.driver(), sent::add)))) {
            new JdbcTemplate(context.getBean(DataSource.class)).execute("SELECT 1");
        }

        assertThat(sent).containsExactly("SELECT 1");
    }

    @Test
    void reportsADataSourceThatRejectsTheProbeButServesUnlockedCode() {
        shop.start(beans -> {
            JdbcShop.primary(beans, () -> shop.pool(main));
            beans.registerBean(
                    "second",
                    DataSource.class,
                    () -> before(shop.pool(main), sql -> {
                        if (sql.contains("pg_catalog")) {
                            throw new UnsupportedOperationException("the parser does not know this SQL");
                        }
                    }));
        });

        shop.sale("plain", sku).run();
        assertThatThrownBy(() -> shop.sales().locked(sku, shop.sale("plain", sku)))
                .hasStackTraceContaining("cannot use the pool 'second': it rejects the guard's SQL");
        shop.sales().locked(sku, () -> HeldLock.unfenced(() -> shop.sql().update(Site.sale("plain", sku))));

        assertThat(main.sold("plain", sku)).isEqualTo(2);
        assertThat(Applications.pools(shop.context())).containsEntry("second", PoolState.REJECTS_SQL);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void startupFailsIfTheLocksAreBehindAnSqlFirewall(boolean isMySql) throws SQLException {
        try (DruidDataSource walled = druid(isMySql ? Site.sharedOnMySql("main") : main)) {
            walled.setFilters("wall");

            assertThatThrownBy(() -> shop.start(walled, "reactive-lock.initialize-schema=never"))
                    .hasMessageContainingAll("rejects the lock store's SQL", "wall filter")
                    .hasMessageNotContaining("network");
        }
    }

    @Test
    void handsOutDruidsOwnConnectionsOnlyOutsideALock() throws SQLException {
        shop.start(druid(main), "reactive-lock.store=memory");
        DruidDataSource pool = (DruidDataSource) shop.context().getBean(DataSource.class);

        pool.getConnection().close();
        shop.sales().locked(sku, () -> {
            assertThatThrownBy(pool::getConnection)
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("a variable of type DataSource");
            assertThatThrownBy(() -> pool.getConnection(PATIENCE.toMillis()))
                    .hasMessageContaining("borrows a DruidPooledConnection from the pool 'dataSource'");
        });

        assertThat(pool.getActiveCount()).isZero();
        shop.sales().locked(sku, shop.sale("strict", sku));
        assertThatThrownBy(() -> shop.sales().locked(sku, shop.staleSale(main, sku)))
                .isInstanceOf(StaleTokenException.class);
    }

    private static DruidDataSource druid(Site site) {
        DruidDataSource pool = new DruidDataSource();
        pool.setUrl(site.jdbcUrl());
        pool.setUsername(site.user());
        pool.setPassword(site.password());
        return pool;
    }

    private static DataSource before(DataSource pool, Consumer<String> parser) {
        return ProxyDataSourceBuilder.create(pool)
                .beforeQuery((call, queries) -> queries.forEach(query -> parser.accept(query.getQuery())))
                .build();
    }
}
