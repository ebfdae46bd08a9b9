package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.spring.LeaderOnly;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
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

    static class Export {
        @Locked(name = "export", maxHold = "${export.hold:1m}")
        public void run() {}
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

        runUntil(
                () -> log.getAll().contains("Deleted 3 fences older than 30 days"),
                on(driver, site),
                AGE,
                "spring.main.lazy-initialization=true");

        assertThat(site.number(FENCES)).isOne();
        assertThat(log).contains("Set spring.application.name");
    }

    @Test
    void cleansEachTargetOfThePrimaryRouterButNoOtherPool(CapturedOutput log) {
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected @Nullable Object determineCurrentLookupKey() {
                return null;
            }
        };
        router.setTargetDataSources(Map.of("a", shop.pool(withThreeOldFences()), "b", shop.pool(withThreeOldFences())));
        Site foreign = withThreeOldFences();

        runUntil(
                () -> log.getAll().contains("Deleted 6 fences"),
                beans -> {
                    JdbcShop.primary(beans, () -> router);
                    beans.registerBean(HikariDataSource.class, () -> shop.pool(foreign));
                },
                AGE,
                MEMORY);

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
        String advancedAt =
                "SELECT (extract(epoch FROM advanced_at) * 1e6)::bigint FROM fencing_guard WHERE resource = 'billing'";
        long first = tenant.number(advancedAt);

        time.advanceTimeBy(Duration.ofMinutes(3));
        leader.run(() -> {});

        waitUntil(() -> tenant.number(advancedAt) > first);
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
            runUntil(() -> site.number("SELECT count(*)" + hanging) == 1, on(driver, site), AGE);

            assertThat(log).doesNotContain("Deleted", "cleanup failed", "onErrorDropped");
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

        runUntil(
                () -> log.getAll().contains("Fence cleanup failed"),
                on(Driver.R2DBC, restricted),
                AGE,
                MEMORY,
                "reactive-lock.initialize-schema=never");

        assertThat(log).contains("GRANT DELETE ON fencing_guard");
    }

    @ParameterizedTest
    @CsvSource({
        "30, export.hold=1m, Age must be 1 minute to",
        "10m, export.hold=1m, the lease time of reactive-lock.defaults (10m)",
        "1h, reactive-lock.profiles.batch.max-hold=1h, the maximum hold time of reactive-lock.profiles.batch (1h)",
        "1h, export.hold=2h, Export.run (2h)"
    })
    void rejectsAnAgeThatAHolderCanReach(String age, String setting, String rule) {
        assertThatThrownBy(() -> Applications.start(
                                beans -> beans.registerBean(Export.class),
                                MEMORY,
                                setting,
                                "spring.main.lazy-initialization=true",
                                "reactive-lock.fencing.cleanup-age=" + age)
                        .close())
                .hasMessageContainingAll("reactive-lock.fencing.cleanup-age", rule);
    }

    private static Site withThreeOldFences() {
        Site site = Site.create().withGuard();
        site.execute("""
                INSERT INTO fencing_guard SELECT 'order:' || n, n, md5(n::text), now() - days * interval '1 day'
                FROM (VALUES (1, 90), (2, 60), (3, 31), (4, 29)) AS fences (n, days)""");
        return site;
    }

    private Consumer<GenericApplicationContext> on(Driver driver, Site site) {
        return switch (driver) {
            case JDBC -> beans -> JdbcShop.primary(beans, () -> shop.pool(site));
            case R2DBC ->
                beans -> beans.registerBean(ConnectionFactory.class, () -> ConnectionFactories.get(site.r2dbcUrl()));
        };
    }

    private static void runUntil(
            BooleanSupplier isDone, Consumer<GenericApplicationContext> beans, String... settings) {
        ConfigurableApplicationContext context = Applications.start(beans, settings);
        try (context) {
            waitUntil(isDone::getAsBoolean);
        }
    }
}
