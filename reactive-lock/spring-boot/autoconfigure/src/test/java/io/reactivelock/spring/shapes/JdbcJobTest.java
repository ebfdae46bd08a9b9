package io.reactivelock.spring.shapes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.fencing.FencingGuardObserver;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.jdbc.JdbcFencingGuard;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import reactor.test.scheduler.VirtualTimeScheduler;

/** A blocking job whose locks are outside its database, so that the grant does not advance the fence. */
@Tag("full")
class JdbcJobTest {
    @AutoClose
    private final JdbcShop shop = new JdbcShop(Report.class);

    private final Site main = Site.shared("main");
    private final String sku = Site.newSku();
    private final AtomicInteger refusals = new AtomicInteger();
    private final AtomicInteger retries = new AtomicInteger();
    private volatile Runnable onRefusal = () -> {};

    static class Report {
        @Scheduled(cron = "0 0 0 29 2 *")
        @Locked(name = "job:${sku}", oncePerPeriod = true)
        @Transactional
        public void write(Runnable work) {
            work.run();
        }

        @Scheduled(cron = "0 0 0 29 2 *")
        @Locked(name = "mail:${sku}", oncePerPeriod = true)
        public String mail() {
            return "sent";
        }
    }

    private void startWithRefusingPool() {
        HikariDataSource pool = new HikariDataSource(shop.pool(main)) {
            @Override
            public Connection getConnection() throws SQLException {
                if (refusals.getAndDecrement() > 0) {
                    onRefusal.run();
                    throw new SQLException("connection refused", "08001");
                }
                return super.getConnection();
            }
        };
        shop.start(
                beans -> {
                    JdbcShop.primary(beans, () -> pool);
                    beans.registerBean(LockBackend.class, () -> InMemoryLockBackend.create());
                },
                "sku=" + sku);
    }

    @Test
    @DisplayName("I14: does not wait for a database that it never uses")
    void runsWithoutSqlDuringAnOutage() {
        startWithRefusingPool();
        refusals.set(3);

        assertThat(shop.context().getBean(Report.class).mail()).isEqualTo("sent");
        assertThat(refusals).as("the outage still lasts").hasPositiveValue();
    }

    @Test
    @DisplayName("I14: waits for its database if it gets no connection")
    void survivesAnOutageOfItsDatabase() {
        startWithRefusingPool();
        refusals.set(3);

        shop.context().getBean(Report.class).write(shop.sale("plain", sku));

        assertThat(main.sold("plain", sku)).isOne();
    }

    @Test
    @DisplayName("I14: does not wait for its database after an interrupt")
    void failsIfItIsInterruptedInThePool() {
        startWithRefusingPool();
        Thread caller = Thread.currentThread();
        onRefusal = () -> {
            if (refusals.get() == 1) { // the first refusal was for the advance
                caller.interrupt();
            }
        };
        refusals.set(3);

        Throwable failure =
                catchThrowable(() -> shop.context().getBean(Report.class).write(shop.sale("plain", sku)));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(failure).hasRootCauseMessage("connection refused");
        assertThat(refusals).as("the outage still lasts").hasPositiveValue();
    }

    @Test
    @DisplayName("I14: stops waiting for its database when a shutdown begins")
    @ExtendWith(OutputCaptureExtension.class)
    void failsIfAShutdownBeginsDuringTheWait(CapturedOutput log) {
        startWithRefusingPool();
        onRefusal = () -> {
            if (refusals.get() == 97) { // the first two refusals were for the advance and the work
                shop.context().publishEvent(new ContextClosedEvent(shop.context()));
            }
        };
        refusals.set(100);

        assertThatThrownBy(() -> shop.context().getBean(Report.class).write(shop.sale("plain", sku)))
                .hasRootCauseMessage("connection refused");
        assertThat(log.getAll()).containsPattern("has stopped waiting .* the application is shutting down");
    }

    @Test
    @DisplayName("D4: gets a token above the fence before it records the period")
    void runsAfterItsFenceWasRaised() {
        startBelowTheFence(2);

        shop.context().getBean(Report.class).write(shop.sale("plain", sku));

        assertThat(main.sold("plain", sku)).isOne();
        assertThat(retries).hasValue(1);
    }

    @Test
    void acquiresNoMoreOftenThanTheGuardAllows() {
        startBelowTheFence(1);

        assertThatThrownBy(() -> shop.context().getBean(Report.class).write(shop.sale("plain", sku)))
                .isInstanceOf(StaleTokenException.class);
    }

    private void startBelowTheFence(int grants) {
        FencingGuardObserver observer = new FencingGuardObserver() {
            @Override
            public void retried(StaleTokenException refusal) {
                retries.incrementAndGet();
            }
        };
        shop.start(
                beans -> {
                    JdbcShop.primary(beans, () -> shop.pool(main));
                    beans.registerBean(FencingGuardObserver.class, () -> observer);
                    VirtualTimeScheduler time = VirtualTimeScheduler.create(); // the advance cannot time out
                    time.advanceTimeTo(Instant.parse("2027-01-01T00:00:00Z"));
                    LockBackend store = InMemoryLockBackend.create(time);
                    beans.registerBean(LockBackend.class, () -> store);
                    beans.registerBean(
                            LockClient.class,
                            () -> LockClient.create(
                                    store, LockClientOptions.defaults().scheduler(time)));
                },
                "sku=" + sku,
                "reactive-lock.fencing.grants=" + grants);
        JdbcFencingGuard.create(main.driver())
                .advance("job:" + sku, new FencingToken(1L << 60, new Holder(1, 1)))
                .block(PATIENCE);
    }
}
