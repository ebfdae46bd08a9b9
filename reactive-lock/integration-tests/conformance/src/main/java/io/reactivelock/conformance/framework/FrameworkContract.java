package io.reactivelock.conformance.framework;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.util.Throwables.getStackTrace;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.conformance.Difference;
import io.reactivelock.conformance.EntryPoint;
import io.reactivelock.conformance.Expectations;
import io.reactivelock.conformance.Guarantee;
import io.reactivelock.conformance.Patience;
import io.reactivelock.conformance.RowLock;
import io.reactivelock.conformance.Scenario;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.TestInfo;

/** What an application with {@code @Locked} does at startup, in an outage, and beside a second instance. */
public abstract class FrameworkContract {
    /** Lets a call fail while the database is down, instead of waiting for its return. */
    private static final String SHORT_POOL_TIMEOUT = "shop.pool-timeout=5s";

    private static final String NO_DDL = "reactive-lock.initialize-schema=never";

    private final List<Application> applications = new ArrayList<>();
    private final Servers servers = new Servers();

    /** {@return the annotation under test} */
    protected abstract EntryPoint entryPoint();

    /**
     * Starts an instance, and waits until it runs or has failed.
     *
     * @param properties those of the library and the framework, and these with the prefix {@code shop.}: {@code url}
     *     without {@code jdbc:}, {@code username}, {@code password}, {@code pool-timeout}, the job's {@code cron}, and
     *     {@code sell-at-startup}
     * @return the instance, also after a failed startup
     */
    protected abstract Application launch(Map<String, String> properties);

    /** {@return each setting, as {@code name=value}, that stops the framework from triggering the job} */
    protected abstract List<String> scheduleOptOuts();

    @Scenario(Guarantee.STARTUP)
    void startsWithoutTheDatabaseAndFencesOnceItReturns() throws SQLException {
        disconnect(servers.database);
        Application shop = running(SHORT_POOL_TIMEOUT, "reactive-lock.defaults.wait-time=10s");
        fails(shop.sell());

        servers.database.heal();

        eventually(() -> succeeds(shop.sell()));
        assertFenced(shop);
    }

    @Scenario(Guarantee.STARTUP)
    void startsWithoutTheStoreAndLocksOnceItReturns() {
        disconnect(servers.store);
        Application shop = running("reactive-lock.defaults.wait-time=1s");
        assertThat(shop.log()).containsPattern("(?i)lock (store|backend)");
        fails(shop.sell());
        assertThat(sold()).isZero();

        servers.store.heal();

        eventually(() -> succeeds(shop.sell()));
        assertThat(sold()).isPositive();
    }

    @Scenario(Guarantee.MISSING_SCHEMA)
    void reportsAMissingSchemaAtStartup() {
        Application shop = start(NO_DDL);

        assertThat(shop.isRunning()).isFalse();
        assertThat(shop.log()).contains("reactive-lock.initialize-schema");
    }

    @Scenario(Guarantee.FENCING_REQUIRED)
    void neverWritesUnfencedWhileTheSchemaIsMissing() throws SQLException {
        Application early = start(NO_DDL, "shop.sell-at-startup=true");
        assertThat(early.isRunning()).isFalse();
        assertThat(early.log()).containsIgnoringCase("schema");

        disconnect(servers.database);
        Application late = running(NO_DDL, SHORT_POOL_TIMEOUT);
        servers.database.heal();
        eventually(() -> assertThat(getStackTrace(fails(late.sell())) + late.log())
                .containsAnyOf("createSchema()", "is not fenced"));
        assertThat(sold()).isZero();

        servers.createGuardSchema();
        eventually(() -> succeeds(late.sell()));
        assertFenced(late);
    }

    @Scenario(Guarantee.INVALID_LEASE_TIME)
    void reportsALeaseTimeThatTheStoreRejectsAtStartup() {
        Application shop = start("reactive-lock.defaults.lease-time=48h");

        assertThat(shop.isRunning()).isFalse();
        // The message names the first locked method that the framework has found.
        assertThat(shop.log()).containsPattern("[A-Z]\\w+\\.\\w+.*: the lease time with this backend must be between");
    }

    @Scenario(Guarantee.JOB_OUTAGE)
    void runsAJobOnceAfterAnOutageOfTheStore() {
        Application shop = running();
        disconnect(servers.store);

        CompletableFuture<?> run = shop.trigger();
        eventually(() -> assertThat(shop.log()).contains("job:sell"));
        servers.store.heal();

        assertRunsOnce(shop, run);
    }

    @Scenario(Guarantee.JOB_OUTAGE)
    void runsAJobOnceAfterAnOutageOfTheDatabase() {
        // A blocking job waits for at most half of this time.
        Application shop = running(SHORT_POOL_TIMEOUT, "reactive-lock.defaults.max-hold=3m");
        disconnect(servers.database);

        CompletableFuture<?> run = shop.trigger();
        assertThatThrownBy(() -> run.get(30, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        servers.database.heal();

        assertRunsOnce(shop, run);
    }

    @Scenario(Guarantee.SCHEDULE_OFF)
    void runsEveryDirectCallOfAJobWhoseScheduleIsOff() {
        for (String optOut : scheduleOptOuts()) {
            Application shop = running(optOut);
            int before = sold();

            succeeds(shop.trigger());
            succeeds(shop.trigger());

            assertThat(sold()).as(optOut).isEqualTo(before + 2);
        }
    }

    @Scenario(Guarantee.READINESS)
    void reportsAnOutageOfTheStoreUnlessThatCheckIsOff(TestInfo test) {
        Application shop = running();
        Application optedOut = running("management.health.reactive-lock.enabled=false");
        eventually(() -> assertThat(shop.isHealthy() && shop.isReady()).isTrue());

        disconnect(servers.store);
        assertThat(shop.isHealthy()).isFalse();
        assertThat(shop.isReady()).isEqualTo(!differs(test, Difference.STORE_IN_READINESS));
        eventually(() -> assertThat(optedOut.isHealthy() && optedOut.isReady()).isTrue());

        servers.store.heal();
        eventually(() -> assertThat(shop.isHealthy() && shop.isReady()).isTrue());
    }

    @Scenario(Guarantee.CACHED_ENTITY)
    void losesNoUpdateToTheEntityCachesOfTwoInstances() {
        assertThat(storedOfTenSales()).isEqualTo(10);
        assertThat(storedOfTenSales("reactive-lock.hibernate.bypass-cache=false") == 10)
                .as("the control stores all sales, as it does only on R2DBC, which has no cache")
                .isEqualTo(entryPoint() == EntryPoint.SPRING_REACTIVE);
    }

    @AfterEach
    void stop() {
        applications.forEach(Application::close);
        servers.close();
    }

    private int storedOfTenSales(String... settings) {
        List<Application> shops = List.of(running(settings), running(settings));
        shops.forEach(shop -> succeeds(shop.read()));
        int before = sold();
        for (int i = 0; i < 10; i++) {
            succeeds(shops.get(i % 2).sell());
        }
        return sold() - before;
    }

    private void assertRunsOnce(Application shop, CompletableFuture<?> run) {
        succeeds(run);
        assertThat(sold()).isOne();
        succeeds(shop.trigger());
        assertThat(sold()).isOne();
    }

    /**
     * Stops a sale at its update, and lets the next holder advance. If the sale has locked the fence, that advance
     * fails and the sale commits. Otherwise, the sale must fail.
     */
    private void assertFenced(Application shop) throws SQLException {
        int before = sold();
        assertThat(servers.direct.execute("SELECT 1 FROM fencing_guard WHERE resource = 'stock'"))
                .hasSize(1);
        CompletableFuture<?> sale;
        boolean isTakenOver;
        try (RowLock row = new RowLock(servers.direct, "stock", "sku = 'apple'")) {
            sale = shop.sell();
            row.awaitWaiter();
            isTakenOver = servers.direct.tryAdvance("stock", new FencingToken(1L << 60, new Holder(1, 1)));
        }
        assertThat(Patience.outcome(sale) != null).as("the sale fails").isEqualTo(isTakenOver);
        assertThat(sold()).isEqualTo(isTakenOver ? before : before + 1);
    }

    private Application start(String... settings) {
        Map<String, String> properties = new HashMap<>(servers.properties());

        properties.put("shop.cron", "0 0 0 29 2 ?");
        properties.put("shop.pool-timeout", "2m");
        properties.put("reactive-lock.defaults.wait-time", "2m");
        for (String setting : settings) {
            int split = setting.indexOf('=');
            properties.put(setting.substring(0, split), setting.substring(split + 1));
        }
        Application application = launch(properties);
        applications.add(application);
        return application;
    }

    private Application running(String... settings) {
        Application application = start(settings);
        assertThat(application.isRunning()).as(application::log).isTrue();
        return application;
    }

    private boolean differs(TestInfo test, Difference difference) {
        return new Expectations(entryPoint(), test).has(difference);
    }

    private int sold() {
        return servers.direct.execute("SELECT sold FROM stock").get(0).intValue();
    }

    private static void disconnect(TcpProxy proxy) {
        proxy.refuse();
        proxy.cut(Cut.RESET);
    }

    private static void succeeds(CompletableFuture<?> call) {
        assertThat(call).succeedsWithin(Patience.LIMIT);
    }

    private static Throwable fails(CompletableFuture<?> call) {
        return requireNonNull(Patience.outcome(call), "the call has succeeded");
    }

    private static void eventually(ThrowingRunnable assertion) {
        Patience.polling().pollInterval(Duration.ofMillis(200)).untilAsserted(assertion);
    }
}
