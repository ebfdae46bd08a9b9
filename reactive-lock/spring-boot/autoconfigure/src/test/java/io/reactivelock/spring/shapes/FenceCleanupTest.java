package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests {@code reactive-lock.fencing.cleanup-age} on both drivers. (E19) */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class FenceCleanupTest {
    private static final String AGE = "reactive-lock.fencing.cleanup-age=30d";
    private static final String MEMORY = "reactive-lock.store=memory";
    private static final String FENCES = "SELECT count(*) FROM fencing_guard WHERE resource LIKE 'order:%'";

    @AutoClose
    private final JdbcShop shop = new JdbcShop();

    enum Driver {
        JDBC,
        R2DBC
    }

    static class Orders {
        @Locked("sale")
        public void sell(Runnable work) {
            work.run();
        }
    }

    static class Reports {
        @Locked(value = "report", leaseTime = "1h")
        public void write(Runnable work) {
            work.run();
        }
    }

    static class Billing {
        @LeaderOnly("billing")
        public void run(Runnable work) {
            work.run();
        }
    }

    @ParameterizedTest
    @EnumSource
    void deletesOnlyOldFencesAndLogsTheirNumber(Driver driver, CapturedOutput log) {
        Site site = withThreeOldFences();

        advanceAndAwait(() -> log.getAll().contains("Deleted 3 fences older than 30 days"), on(driver, site), AGE);

        assertThat(site.number(FENCES)).isOne();
    }

    @Test
    void keepsSmallTokensByDefault(CapturedOutput log) {
        Site site = withThreeOldFences();
        Holder holder = new Holder(1, 1);
        try (var context = Applications.start(on(Driver.R2DBC, site), MEMORY, "reactive-lock.fencing.cleanup-age=")) {
            FencingGuard guard = context.getBean(FencingGuard.class);
            guard.advance("sale", new FencingToken(1_700_000_000_000_000L, holder))
                    .block(PATIENCE);
            waitUntil(() -> log.getAll().contains("some tokens are not timestamps"));

            guard.advance("document", new FencingToken(1, holder)).block(PATIENCE);
        }
        assertThat(site.number(FENCES)).isEqualTo(4);
    }

    @Test
    void appliesTheAgeToATargetOfThePrimaryRouterButToNoOtherPool() {
        Site tenant = withThreeOldFences();
        Site foreign = withThreeOldFences();
        JdbcShop.Router router = new JdbcShop.Router(
                JdbcShop.TENANT::get, shop.pool(Site.create().withGuard()), Map.of("b", shop.pool(tenant)));
        shop.start(
                beans -> {
                    JdbcShop.primary(beans, () -> router);
                    beans.registerBean("foreign", DataSource.class, () -> shop.pool(foreign));
                    beans.registerBean(Orders.class);
                },
                AGE,
                MEMORY);
        Orders orders = shop.context().getBean(Orders.class);
        JdbcTemplate other = new JdbcTemplate(shop.context().getBean("foreign", DataSource.class));

        // Locks in memory count from 1, and the cleanup deletes only tokens below those in use.
        for (int token = 1; token <= 3; token++) {
            orders.sell(() -> {});
        }
        orders.sell(() -> other.execute("CREATE TABLE written (id int)"));
        orders.sell(() -> JdbcShop.asTenant("b", shop.sale("plain", "bill")));

        waitUntil(() -> tenant.number(FENCES) == 1);
        assertThat(foreign.number("SELECT count(*) FROM fencing_guard WHERE resource = 'sale'"))
                .isOne();
        assertThat(foreign.number(FENCES)).isEqualTo(4);
    }

    @Test
    void leaderRefreshesItsFenceInEachTargetOfThePrimaryRouter() {
        Site tenant = Site.create().withGuard();
        JdbcShop.Router router = new JdbcShop.Router(
                JdbcShop.TENANT::get, shop.pool(Site.create().withGuard()), Map.of("b", shop.pool(tenant)));
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        LockClientOptions options = LockClientOptions.defaults().scheduler(time);
        shop.start(
                beans -> {
                    JdbcShop.primary(beans, () -> router);
                    beans.registerBean(Billing.class);
                    beans.registerBean(
                            LockClient.class, () -> LockClient.create(InMemoryLockBackend.create(time), options));
                },
                "reactive-lock.fencing.cleanup-age=16m");
        Billing leader = shop.context().getBean(Billing.class);
        waitUntil(() -> {
            time.advanceTime();
            leader.run(() -> JdbcShop.asTenant("b", shop.sale("plain", "bill")));
            return tenant.sold("plain", "bill") > 0;
        });
        tenant.execute(
                "UPDATE fencing_guard SET advanced_at = now() - interval '8 minutes' WHERE resource = 'billing'");

        time.advanceTimeBy(Duration.ofMinutes(15));

        waitUntil(() ->
                tenant.number("SELECT count(*) FROM fencing_guard WHERE advanced_at < now() - interval '8 minutes'")
                        == 0);
    }

    @ParameterizedTest
    @EnumSource
    void startsAndStopsWhileADeletionHangs(Driver driver, CapturedOutput log) {
        Site site = withThreeOldFences();
        site.execute("""
                CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(3600); RETURN OLD; END';
                CREATE TRIGGER hang BEFORE DELETE ON fencing_guard FOR EACH ROW EXECUTE FUNCTION hang()""");
        String hanging = " FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'";
        try {
            advanceAndAwait(() -> site.number("SELECT count(*)" + hanging) == 1, on(driver, site), AGE);

            assertThat(log).doesNotContain("Deleted", "onErrorDropped");
        } finally {
            site.execute("SELECT pg_terminate_backend(pid)" + hanging);
        }
    }

    @Test
    void logsTheMissingGrant(CapturedOutput log) {
        Site site = withThreeOldFences();
        site.execute(
                "CREATE ROLE %1$s LOGIN PASSWORD 'secret'; GRANT SELECT, INSERT, UPDATE ON fencing_guard, fencing_guard_operation TO %1$s"
                        .formatted(site.name()));
        Site restricted = new Site(site.host(), site.port(), site.name(), site.name(), "secret", false);

        advanceAndAwait(
                () -> log.getAll().contains("Fence cleanup failed"),
                on(Driver.R2DBC, restricted),
                AGE,
                MEMORY,
                "reactive-lock.initialize-schema=never");

        assertThat(log).contains("GRANT DELETE ON fencing_guard");
    }

    @Test
    void rejectsAnAgeWithoutAUnit() {
        assertThatThrownBy(() -> Applications.start(
                                on(Driver.R2DBC, Site.create().withGuard()),
                                MEMORY,
                                "reactive-lock.fencing.cleanup-age=30")
                        .close())
                .hasStackTraceContaining("reactive-lock.fencing.cleanup-age")
                .hasStackTraceContaining("has no unit");
    }

    @Test
    void rejectsAnAgeBelowTheLeaseTimeOfAMethod() {
        assertThatThrownBy(() -> shop.start(
                        beans -> {
                            on(Driver.JDBC, Site.create().withGuard()).accept(beans);
                            beans.registerBean(Reports.class);
                        },
                        MEMORY,
                        "reactive-lock.fencing.cleanup-age=20m"))
                .hasStackTraceContaining("cleanup-age must exceed the lease time of")
                .hasStackTraceContaining("Reports.write");
    }

    @Test
    void rejectsAGuardBeanThatWouldIgnoreTheAge() {
        Site site = Site.create().withGuard();
        Consumer<GenericApplicationContext> own = beans ->
                beans.registerBean("own", JdbcFencingGuard.class, () -> JdbcFencingGuard.create(site.driver()));

        assertThatThrownBy(() -> Applications.start(
                                on(Driver.JDBC, site).andThen(own), MEMORY, "reactive-lock.fencing.cleanup-age=365d")
                        .close())
                .hasStackTraceContaining("your guard bean own would delete fences after 30 days");
    }

    private static Site withThreeOldFences() {
        Site site = Site.create().withGuard();
        site.execute("""
                INSERT INTO fencing_guard SELECT 'order:' || n, n, md5(n::text), now() - days * interval '1 day'
                FROM (VALUES (1, 90), (2, 60), (3, 31), (4, 29)) AS fences (n, days);
                UPDATE fencing_guard SET advanced_at = now() - interval '2 days' WHERE resource = ''""");
        return site;
    }

    private Consumer<GenericApplicationContext> on(Driver driver, Site site) {
        return switch (driver) {
            case JDBC -> beans -> JdbcShop.primary(beans, () -> shop.pool(site));
            case R2DBC ->
                beans -> beans.registerBean(ConnectionFactory.class, () -> ConnectionFactories.get(site.r2dbcUrl()));
        };
    }

    private static void advanceAndAwait(
            BooleanSupplier isDone, Consumer<GenericApplicationContext> beans, String... settings) {
        ConfigurableApplicationContext context = Applications.start(beans, settings);
        try (context) {
            context.getBean(FencingGuard.class)
                    .advance("sale", new FencingToken(5, new Holder(1, 1)))
                    .block(PATIENCE);
            waitUntil(isDone::getAsBoolean);
        }
    }
}
