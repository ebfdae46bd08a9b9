package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockRequest;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.shapes.TwoPools.Api;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** The schemas of the locks and the guard create themselves. */
@Tag("full")
class SchemaSetUpTest {
    @AutoClose
    private final JdbcShop jdbc = new JdbcShop();

    @AutoClose
    private final R2dbcShop r2dbc = new R2dbcShop();

    private final Site site = Site.create();

    private void start(Api api, Site database, boolean holdsLocks, String... properties) {
        Consumer<GenericApplicationContext> store = holdsLocks
                ? beans -> {}
                : beans -> beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
        if (api == Api.JDBC) {
            jdbc.start(store.andThen(beans -> JdbcShop.primary(beans, () -> jdbc.pool(database))), properties);
        } else {
            r2dbc.start(store.andThen(beans -> R2dbcShop.primary(beans, () -> r2dbc.pool(database))), properties);
        }
    }

    private void assertSellsFenced(Api api) {
        String sku = Site.newSku();
        if (api == Api.JDBC) {
            jdbc.sales().locked(sku, jdbc.sale("plain", sku));
        } else {
            r2dbc.sales().locked(sku, r2dbc.sale("plain", sku)).block(PATIENCE);
        }
        assertThat(site.sold("plain", sku)).isOne();
        assertThat(site.number("SELECT count(*) FROM fencing_guard WHERE resource = 'item:" + sku + "'"))
                .isOne();
    }

    private Site userWithoutDdl() {
        site.execute(("CREATE USER %1$s PASSWORD 'secret'; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
                        + " GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO %1$s")
                .formatted(site.name()));
        return new Site(site.host(), site.port(), site.name(), site.name(), "secret", false);
    }

    @ParameterizedTest
    @EnumSource
    void aUserWithoutDdlPrivilegesStartsOnACurrentSchema(Api api) {
        start(api, site, true);
        jdbc.close();
        r2dbc.close();

        start(api, userWithoutDdl(), true);

        assertSellsFenced(api);
    }

    @ParameterizedTest
    @EnumSource
    void startupFailsIfTheUserMayNotCreateTheSchemaUnlessTheLocksAreInMemory(Api api) {
        Site limited = userWithoutDdl();

        assertThatThrownBy(() -> start(api, limited, false))
                .hasStackTraceContaining("only the owner can create or upgrade fencing_guard");

        start(api, limited, true, "reactive-lock.store=memory");
        if (api == Api.JDBC) {
            jdbc.sales().locked("a", jdbc.sale("plain", "a"));
        } else {
            r2dbc.sales().locked("a", r2dbc.sale("plain", "a")).block(PATIENCE);
        }
        assertThat(site.sold("plain", "a")).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void theFirstCallSetsUpADatabaseThatWasUnreachableAtStartup(Api api) {
        Site.shared("main").execute("ALTER DATABASE " + site.name() + " ALLOW_CONNECTIONS false");
        start(api, site, true, "reactive-lock.warm-up=off", "reactive-lock.fencing.enforce.strict='item:' || sku");
        Site.shared("main").execute("ALTER DATABASE " + site.name() + " ALLOW_CONNECTIONS true");

        assertSellsFenced(api);

        assertThatThrownBy(() -> site.execute(Site.sale("strict", "a"))).hasMessageContaining("did not pass the guard");
    }

    @ParameterizedTest
    @CsvSource({"JDBC, true", "R2DBC, true", "R2DBC, false"})
    void locksWorkAgainAfterATestHasDroppedTheSchemas(Api api, boolean holdsLocks) {
        start(api, site, holdsLocks);
        assertSellsFenced(api);

        site.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public;"
                + " CREATE TABLE plain (sku text PRIMARY KEY, sold int NOT NULL)");

        assertSellsFenced(api);
    }

    record Seed(BlockingLockClient locks, DataSource pool) implements InitializingBean {
        @Override
        public void afterPropertiesSet() throws InterruptedException {
            locks.withLock(LockRequest.of("seed"), lease -> new JdbcTemplate(pool).update(Site.sale("plain", "seed")));
        }
    }

    @Test
    void anInitializerCanLockAtTheFirstStart() {
        jdbc.start(beans -> {
            JdbcShop.primary(beans, () -> jdbc.pool(site));
            beans.registerBean(Seed.class);
        });

        assertThat(site.sold("plain", "seed")).isOne();
    }
}
