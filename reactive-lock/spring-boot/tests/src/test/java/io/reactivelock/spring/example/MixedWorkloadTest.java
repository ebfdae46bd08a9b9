package io.reactivelock.spring.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpProxy;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;
import org.springframework.r2dbc.core.DatabaseClient;

/** Runs two instances of the reference application with its production profile, under traffic and through faults. */
@Tag("nightly")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class MixedWorkloadTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int POOL_SIZE = 5;
    private static final int PERIOD_SECONDS = 10;

    /** Each instance has its pool and the guard's extra connection. A closing session can overlap its replacement. */
    private static final int MAX_SESSIONS = 2 * (2 * POOL_SIZE + 1);

    private static final String JOB = "Job 'nightly-inventory'";
    private static final Pattern MISSED_RUN = Pattern.compile("WARN \\d+ " + JOB + " did not start its run of (\\S+)");
    private static final Pattern RUN = Pattern.compile("(?m)^(?<start>\\S+) INFO (?<port>\\d+) " + JOB + " starts"
            + "(?=(?s:.*?)^(?<end>\\S+) INFO \\k<port> " + JOB + " ended after .*: (?<outcome>\\w+))");

    /** Redis must keep the job's record across its restart, or a period may run again. */
    @AutoClose
    private final RedisServer redis = RedisServer.start("appendonly yes", "appendfsync always");

    @AutoClose
    private final PostgresServer postgres = PostgresServer.start();

    @AutoClose
    private final TcpProxy network = TcpProxy.to(postgres.host(), postgres.port());

    private final DatabaseClient owner = DatabaseClient.create(ConnectionFactories.get(postgres.r2dbcUrl()));
    private final List<ShopProcess> shops = new ArrayList<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;

    @AfterEach
    void killTheShops() {
        shops.forEach(ShopProcess::close);
    }

    @Test
    void keepsItsGuaranteesThroughFaults() throws Exception {
        install();
        int port = twoFreePorts();
        start(port, false);
        start(port + 1, false);

        ShopTraffic traffic =
                new ShopTraffic(shops.stream().map(ShopProcess::http).toList());
        try (traffic) {
            awaitRecovery(traffic, "startup");
            deleteTheLeadersFence();
            awaitRecovery(traffic, "cleanup");
            slowDownTheOrders();
            awaitRecovery(traffic, "a slow table");
            network.connections().forEach(connection -> connection.cut(TcpFaults.Cut.RESET));
            awaitRecovery(traffic, "broken connections");
            restartWithCleanup();
            awaitRecovery(traffic, "a rolling restart");
            stopRedisForAPeriod();
            awaitRecovery(traffic, "a restart of Redis");
            postgres.restart();
            awaitRecovery(traffic, "a restart of PostgreSQL");
        }
        shops.forEach(shop -> shop.shutDown().block(PATIENCE));

        assertThat(traffic.disconnects).hasPositiveValue();
        assertThat(column("SELECT reference::text FROM orders", String.class)).containsAll(traffic.orders);
        assertThat(column("SELECT comment FROM review", String.class)).containsAll(traffic.reviews);
        assertThat(column("SELECT units FROM sale", Integer.class))
                .doesNotHaveDuplicates()
                .containsAll(traffic.sales);
        // After a lost sale, the next one would leave the same stock.
        assertThat(traffic.sales).doesNotHaveDuplicates();
        assertThatEachPeriodRanOnceOrWasReported();
    }

    /** Picks ports below the ephemeral range, because a restart must find its port free again. */
    private static int twoFreePorts() {
        while (true) {
            int port = ThreadLocalRandom.current().nextInt(15_000, 32_000);
            try (ServerSocket first = new ServerSocket(port);
                    ServerSocket second = new ServerSocket(port + 1)) {
                return Math.min(first.getLocalPort(), second.getLocalPort());
            } catch (IOException taken) {
                // another process has the port, so try the next pair
            }
        }
    }

    private void install() throws IOException {
        ProductionDatabase.install(postgres);
        execute(new ClassPathResource("mixed-workload.sql").getContentAsString(StandardCharsets.UTF_8));
    }

    /** Shortens the production profile's timeouts and the job's period, so that the faults take seconds. */
    private void start(int port, boolean cleansUp) {
        Map<String, String> settings = Map.ofEntries(
                Map.entry("spring.profiles.active", "production"),
                Map.entry("server.address", "127.0.0.1"),
                Map.entry("REDIS_URL", redis.uri()),
                Map.entry(
                        "DB_URL",
                        "r2dbc:postgresql://" + network.host() + ":" + network.port() + "/" + postgres.database()),
                Map.entry("DB_PASSWORD", ProductionDatabase.PASSWORD),
                Map.entry("spring.r2dbc.pool.initial-size", "1"),
                Map.entry("spring.r2dbc.pool.max-size", String.valueOf(POOL_SIZE)),
                Map.entry("spring.r2dbc.pool.max-acquire-time", "5s"),
                Map.entry("spring.data.redis.timeout", "2s"),
                Map.entry("reactive-lock.defaults.lease-time", "8s"),
                Map.entry("reactive-lock.fencing.reply-timeout", "6s"),
                Map.entry("reactive-lock.fencing.cleanup-age", cleansUp ? "7d" : "0"),
                Map.entry("shop.inventory", "*/" + PERIOD_SECONDS + " * * * * *"),
                Map.entry("logging.pattern.console", "%d{yyyy-MM-dd'T'HH:mm:ssX,UTC} %p " + port + " %m %ex{1}%n"));
        ShopProcess shop = ShopProcess.start(port, settings, Redirect.appendTo(log().toFile()));
        shops.add(shop);
        shop.opened().block(PATIENCE.multipliedBy(2));
    }

    /** Waits until requests succeed, the leader ships a new order, and the job runs. */
    private void awaitRecovery(ShopTraffic traffic, String fault) {
        System.out.println(Instant.now() + " Waiting for the recovery from " + fault + "; the shops log to " + log());
        long lastOrder = number("SELECT coalesce(max(id), 0) FROM orders");
        long runs = number("SELECT count(*) FROM inventory");
        traffic.awaitProgress();
        watchSessionsUntil(
                "the leader ships after " + fault,
                () -> number("SELECT count(*) FROM orders WHERE shipped AND id > " + lastOrder) > 0);
        watchSessionsUntil("the job runs after " + fault, () -> number("SELECT count(*) FROM inventory") > runs);
    }

    /** The leader's fence is as old as its term, so cleanup deletes it along with those of finished orders. */
    private void deleteTheLeadersFence() {
        String token = "SELECT coalesce(max(token), 0) FROM fencing_guard WHERE resource = 'shipping'";
        long before = number(token);
        assertThat(before).isPositive();
        watchSessionsUntil("cleanup deletes the leader's fence", () -> {
            execute("CALL fencing_guard_delete_old('10 seconds')");
            return number(token) != before;
        });
    }

    /** Customers abandon more inserts than there may be sessions, so the shops must stop those statements. */
    private void slowDownTheOrders() {
        execute("UPDATE slowness SET active = true");
        for (int inserts = POOL_SIZE; inserts <= MAX_SESSIONS + 2 * POOL_SIZE; inserts += POOL_SIZE) {
            int target = inserts;
            watchSessionsUntil(
                    target + " slow inserts start", () -> number("SELECT last_value FROM slow_inserts") >= target);
        }
        execute("UPDATE slowness SET active = false");
    }

    /** Rolls out the cleanup, which an instance starts after its first call, with the application's own privileges. */
    private void restartWithCleanup() {
        String old = "SELECT count(*) FROM fencing_guard WHERE advanced_at < now() - interval '7 days'";
        execute("UPDATE fencing_guard SET advanced_at = now() - interval '8 days'"
                + " WHERE resource = '' OR token < (SELECT min(token) FROM fencing_guard WHERE resource <> ''"
                + " AND (resource = 'shipping' OR advanced_at > now() - interval '20 seconds'))");
        assertThat(number(old)).isPositive();
        for (ShopProcess shop : List.copyOf(shops)) {
            shop.shutDown().block(PATIENCE);
            start(shop.port(), true);
        }
        watchSessionsUntil("the application deletes the old fences", () -> number(old) == 0);
    }

    private void stopRedisForAPeriod() {
        redis.kill();
        long missed = period(Instant.now()) + 1;
        watchSessionsUntil("a whole period passes without Redis", () -> period(Instant.now()) > missed);
        watchSessionsUntil(
                "the missed period is reported", () -> reportedPeriods().contains(missed));
        redis.restart();
    }

    private void assertThatEachPeriodRanOnceOrWasReported() throws IOException {
        TreeSet<Long> periods = new TreeSet<>();
        for (Instant start : column("SELECT counted_at FROM inventory ORDER BY 1 DESC", Instant.class)) {
            // A run that is claimed at the very end of its period starts in the next one.
            assertThat(periods.add(period(start)) || periods.add(period(start) - 1))
                    .as("the run at %s has a period of its own", start)
                    .isTrue();
        }
        List<Long> missed = LongStream.range(periods.first(), periods.last())
                .boxed()
                .filter(period -> !periods.contains(period))
                .toList();
        assertThat(missed).as("periods without a run").isNotEmpty().isSubsetOf(reportedPeriods());
    }

    /** Returns the periods whose run did not start, failed or was displaced by a long run, according to the log. */
    private Set<Long> reportedPeriods() throws IOException {
        String log = Files.readString(log());
        Set<Long> periods = new HashSet<>();
        MISSED_RUN.matcher(log).results().forEach(run -> periods.add(period(Instant.parse(run.group(1)))));
        for (Matcher run = RUN.matcher(log); run.find(); ) {
            long first = period(Instant.parse(run.group("start")))
                    + (run.group("outcome").equals("SUCCEEDED") ? 1 : 0);
            LongStream.rangeClosed(first, period(Instant.parse(run.group("end"))))
                    .forEach(periods::add);
        }
        return periods;
    }

    private static long period(Instant time) {
        return time.getEpochSecond() / PERIOD_SECONDS;
    }

    private void watchSessionsUntil(String description, Callable<Boolean> condition) {
        await(description)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .dontCatchUncaughtExceptions()
                .until(() -> {
                    assertThat(number("SELECT count(*) FROM pg_stat_activity WHERE usename = 'shop'"))
                            .as("sessions before %s", description)
                            .isLessThanOrEqualTo(MAX_SESSIONS);
                    return condition.call();
                });
    }

    private Path log() {
        return folder.resolve("shops.log");
    }

    private void execute(String sql) {
        owner.sql(sql).then().block(PATIENCE);
    }

    private long number(String sql) {
        return column(sql, Long.class).get(0);
    }

    private <T> List<T> column(String sql, Class<T> type) {
        return owner.sql(sql).mapValue(type).all().collectList().block(PATIENCE);
    }
}
