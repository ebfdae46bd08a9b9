package io.reactivelock.shedlock;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.shedlock.Jobs.job;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactories;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.postgresql.PostgresLockBackend;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs the same scenarios on both providers. docs/coming-from.md has the main differences. */
@ParameterizedClass
@EnumSource
@DisplayName("ShedLock's JDBC provider and this provider, on one PostgreSQL")
@Tag("full")
class ComparisonTest {
    private static Database database;

    private final PostgresServer server = PostgresServer.shared();
    private final TcpProxy network = TcpProxy.to(server.host(), server.port());
    private final List<Runnable> cleanUp = new ArrayList<>();
    private final String name = Database.resource();
    private final Kind kind;
    private final Instance instance;
    private final Instance rival;

    enum Kind {
        JDBC,
        OURS
    }

    /** One application. Its shutdown closes the beans of the provider, and waits for no job. */
    private record Instance(LockProvider provider, Consumer<String> forget, Runnable shutdown) {
        boolean runs(LockConfiguration job) {
            Optional<SimpleLock> lock = provider.lock(job);
            lock.ifPresent(SimpleLock::unlock);
            return lock.isPresent();
        }
    }

    ComparisonTest(Kind kind) {
        this.kind = kind;
        instance = start(network.host() + ":" + network.port());
        rival = start(server.host() + ":" + server.port());
    }

    @BeforeAll
    static void createTables() {
        database = Database.empty(PostgresServer.shared());
        database.execute("CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NOT NULL,"
                + " locked_at timestamp NOT NULL, locked_by varchar(255) NOT NULL)");
        PostgresLockBackend.create(database.factory())
                .replyTimeout(PATIENCE)
                .createSchema()
                .block(PATIENCE);
    }

    @AfterEach
    void stop() {
        cleanUp.forEach(Runnable::run);
        network.close();
    }

    private Instance start(String address) {
        Instance started = kind == Kind.JDBC ? onJdbc(address) : onR2dbc(address);
        cleanUp.add(started.shutdown());
        return started;
    }

    private Instance onJdbc(String address) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(
                "jdbc:postgresql://" + address + "/" + server.database() + "?currentSchema=" + database.schema());
        pool.setUsername(server.username());
        pool.setPassword(server.password());
        pool.setMinimumIdle(0);
        pool.setMaximumPoolSize(2);
        pool.setConnectionTimeout(PATIENCE.toMillis());
        LockProvider provider = new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                .withJdbcTemplate(new JdbcTemplate(pool))
                .withLockedByValue(address)
                .usingDbTime()
                .build());
        return new Instance(provider, prefix -> {}, pool::close);
    }

    private Instance onR2dbc(String address) {
        ConnectionPool pool = (ConnectionPool) ConnectionFactories.get("r2dbc:pool:postgresql://" + server.username()
                + ":" + server.password() + "@" + address + "/" + server.database() + "?initialSize=0&maxSize=2&schema="
                + database.schema());
        LockClient locks = LockClient.create(
                PostgresLockBackend.create(pool).replyTimeout(PATIENCE),
                LockClientOptions.defaults().disposeTimeout(Duration.ofMillis(200)));
        return new Instance(
                ReactiveLockProvider.create(locks).replyTimeout(PATIENCE),
                prefix -> locks.forgetUnused(prefix, ZERO).block(PATIENCE),
                () -> locks.close().then(pool.close()).block(PATIENCE));
    }

    private String row() {
        return (kind == Kind.JDBC ? " FROM shedlock" : " FROM reactive_lock") + " WHERE name = '" + name + "'";
    }

    private Duration timeLeft() {
        String left = kind == Kind.JDBC ? "lock_until - timezone('utc', now())" : "held_until - now()";
        return Duration.ofSeconds(database.number("SELECT extract(epoch FROM " + left + ")::bigint" + row()));
    }

    @Test
    void runOneJobAtATimeInPoolsAndOnVirtualThreads() throws Exception {
        List<ExecutorService> pools =
                List.of(Executors.newWorkStealingPool(4), Executors.newVirtualThreadPerTaskExecutor());
        AtomicInteger inside = new AtomicInteger();
        for (ExecutorService pool : pools) {
            List<Callable<Integer>> jobs = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                LockProvider provider = (i % 2 == 0 ? instance : rival).provider();
                jobs.add(() -> provider.lock(job(name))
                        .map(lock -> {
                            int together = inside.incrementAndGet();
                            assertThat(timeLeft()).isPositive();
                            inside.decrementAndGet();
                            lock.unlock();
                            return together;
                        })
                        .orElse(0));
            }
            List<Integer> together = new ArrayList<>();
            for (Future<Integer> run : pool.invokeAll(jobs)) {
                together.add(run.get());
            }
            pool.shutdown();
            assertThat(together).contains(1).isSubsetOf(0, 1);
        }
    }

    @Test
    void keepTheLockOfARunningJobAfterTheShutdown() {
        SimpleLock running = instance.provider().lock(job(name)).orElseThrow();
        instance.shutdown().run();

        assertThat(rival.runs(job(name))).isFalse();
        assertThat(timeLeft()).isGreaterThan(ofMinutes(30));
        if (kind == Kind.OURS) { // ends the client, which waits for the job
            ReactiveLockProvider.currentLease().holdAtMostFor(ZERO);
            running.unlock();
        }
    }

    @Test
    void runAJobThatIsDueDuringAnOutage() throws Exception {
        assertThat(instance.runs(job(name))).isTrue();
        network.refuse();
        network.cut(Cut.RESET);
        Thread.sleep(600); // Hikari checks a connection only after 500 ms without use

        FutureTask<Boolean> due = new FutureTask<>(() -> instance.runs(job(name)));
        new Thread(due).start();
        Thread.sleep(300);
        assertThat(due).isNotDone();
        network.heal();

        assertThat(due.get(2, MINUTES)).isTrue();
    }

    @Test
    void storeTheTimesOfAnExtension() {
        SimpleLock lock =
                instance.provider().lock(job(name, ofMinutes(5), ZERO)).orElseThrow();
        lock = lock.extend(ofHours(2), ZERO).orElseThrow();
        assertThat(timeLeft()).isGreaterThan(ofHours(1));

        lock = lock.extend(ofMinutes(30), ofMinutes(10)).orElseThrow();
        assertThat(timeLeft()).isBetween(ofMinutes(20), ofMinutes(30));
        lock.unlock();
        assertThat(timeLeft()).isBetween(ofMinutes(5), ofMinutes(10));
        assertThat(instance.runs(job(name))).isFalse();
    }

    @Test
    void refuseToExtendALostLock() {
        SimpleLock lost = instance.provider().lock(job(name)).orElseThrow();
        database.execute("DELETE" + row());
        SimpleLock next = rival.provider().lock(job(name)).orElseThrow();

        assertThat(lost.extend(ofHours(2), ZERO)).isEmpty();
        assertThat(timeLeft()).isBetween(ofMinutes(30), ofHours(1));
        next.unlock();
        if (kind == Kind.OURS) { // leaves the thread, which other tests share
            lost.unlock();
        }
    }

    @Test
    void enterAJobAgainInsideAnother() {
        DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(instance.provider());
        List<Duration> seen = new ArrayList<>();
        Runnable again = () -> {
            LockExtender.extendActiveLock(ofHours(5), ZERO); // ShedLock extends the other job, the last that it locked
            seen.add(timeLeft());
        };
        Runnable other = () -> executor.executeWithLock(again, job(name));
        Runnable outer = () -> executor.executeWithLock(other, job(name + "-other"));
        executor.executeWithLock(outer, job(name));

        assertThat(seen).singleElement().matches(left -> left.toHours() <= 1);
        assertThat(rival.runs(job(name))).isTrue();
    }

    @Test
    @Tag("nightly")
    void differInAJobThatOutlastsLockAtMostFor() {
        Duration atMost = Duration.ofSeconds(6);
        assertThat(instance.runs(job(name))).isTrue();
        SimpleLock slow = instance.provider().lock(job(name, atMost, ZERO)).orElseThrow();
        long start = System.nanoTime();
        waitUntil(() -> System.nanoTime() - start > atMost.plusMillis(100).toNanos());

        assertThat(rival.runs(job(name))).isEqualTo(kind == Kind.JDBC);
        slow.unlock();
    }

    @Test
    void differInTheRowOfAOneTimeName() {
        assertThat(instance.runs(job(name))).isTrue();
        instance.forget().accept(name);

        assertThat(database.number("SELECT count(*)" + row())).isEqualTo(kind == Kind.JDBC ? 1 : 0);
    }
}
