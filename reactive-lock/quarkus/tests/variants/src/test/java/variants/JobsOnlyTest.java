package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.ScheduledExecution;
import io.quarkus.test.QuarkusUnitTest;
import io.quarkus.test.common.QuarkusTestResource;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.quarkus.Locked.OnBusy;
import io.reactivelock.quarkus.Locked;
import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import jakarta.enterprise.context.RequestScoped;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Startup;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@QuarkusTestResource(value = DatabaseOnly.class, restrictToAnnotatedClass = true)
class JobsOnlyTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("agroal", "jdbc-postgresql", "scheduler");

    @Singleton
    static class Reports {
        final List<String> runs = new CopyOnWriteArrayList<>();

        @Scheduled(every = "P365D")
        @Locked(value = "job:blocking", oncePerPeriod = true, fenced = false)
        void blocking() {
            runs.add("blocking");
        }

        /** Startup accepts it, because the minimum hold keeps the other instances from repeating it. */
        @Scheduled(cron = "0 0 3 1 1 ? 2099")
        @Locked(value = "job:held", holdAtLeast = "10s", fenced = false)
        void held() {
            runs.add("held");
        }

        @Scheduled(every = "P365D")
        @Locked(value = "job:reactive", oncePerPeriod = true, fenced = false)
        Uni<Void> reactive() {
            return Uni.createFrom().voidItem().invoke(() -> runs.add("reactive"));
        }
    }

    @RequestScoped
    static class Request {
        String describe(ScheduledExecution execution) {
            return execution.getTrigger().getId() + (Context.isOnEventLoopThread() ? " on the event loop" : "");
        }
    }

    /** The first start of each job with attempts fails. */
    @Singleton
    static class Billing {
        private final Set<String> failed = ConcurrentHashMap.newKeySet();
        final List<String> runs = new CopyOnWriteArrayList<>();

        @Inject
        Request request;

        /** Leaves the record of a run in an earlier year. */
        void recordEarlierRun(@Observes Startup event, LockClient locks) {
            Instant period = Instant.parse("2020-01-01T00:00:00Z");
            locks.notes()
                    .orElseThrow()
                    .write("reactive-lock:period:job:missed", period.toEpochMilli(), period.toString(), Duration.ofDays(1))
                    .block();
        }

        @Scheduled(cron = "0 0 0 1 1 ?", timeZone = "UTC")
        @Locked(value = "job:missed", oncePerPeriod = true, catchUp = true, fenced = false)
        void missed() {
            runs.add("missed");
        }

        @Scheduled(identity = "invoices", every = "P365D")
        @Locked(value = "job:invoices", oncePerPeriod = true, attempts = 20, leaseTime = "3s", fenced = false)
        void invoices(ScheduledExecution execution) {
            failOnce(request.describe(execution));
        }

        @Scheduled(identity = "mails", every = "P365D")
        @Locked(value = "job:mails", oncePerPeriod = true, attempts = 20, leaseTime = "3s", fenced = false)
        Uni<Void> mails(ScheduledExecution execution) {
            return Uni.createFrom().voidItem().invoke(() -> failOnce(request.describe(execution)));
        }

        private void failOnce(String job) {
            if (failed.add(job)) {
                throw new IllegalStateException("the bank is down");
            }
            runs.add(job);
        }

        @Locked(value = "job:bill:{tenant}", period = "{day}", fenced = false)
        String bill(String tenant, LocalDate day) {
            return "ran";
        }

        @Locked(value = "job:remind:{tenant}", period = "{day}", fenced = false)
        Uni<String> remind(String tenant, LocalDate day) {
            return Uni.createFrom().item("ran");
        }

        @Locked(value = "outbox", onBusy = OnBusy.SKIP, fenced = false)
        Optional<String> skipping() {
            return Optional.of("ran");
        }

        @Locked(value = "outbox", onBusy = OnBusy.SKIP, fenced = false)
        Uni<String> skippingUni() {
            return Uni.createFrom().item("ran");
        }

        @Locked(value = "outbox", onBusy = OnBusy.FAIL, fenced = false)
        String failing() {
            return "ran";
        }

        @Locked(value = "outbox", onBusy = OnBusy.FAIL, fenced = false)
        Uni<String> failingUni() {
            return Uni.createFrom().item("ran");
        }
    }

    @Inject
    Reports reports;

    @Inject
    Billing billing;

    @Inject
    LockClient locks;

    @Inject
    DataSource pool;

    private static String result(Uni<String> call) {
        return call.await().atMost(Applications.PATIENCE);
    }

    @Test
    void catchesUpAndRepeatsFailedRunsAsTheSchedulerWouldCallThem() {
        await().atMost(Applications.PATIENCE)
                .untilAsserted(
                        () -> assertThat(billing.runs).containsOnly("missed", "invoices", "mails on the event loop"));
    }

    @Test
    void runsOnceForEachNameAndGivenPeriod() {
        LocalDate day = LocalDate.of(2030, 1, 1);
        List<BiFunction<String, LocalDate, String>> jobs =
                List.of(billing::bill, (tenant, period) -> result(billing.remind(tenant, period)));

        assertThat(jobs).allSatisfy(job -> assertThat(Arrays.asList(
                        job.apply("a", day), job.apply("a", day), job.apply("b", day), job.apply("a", day.plusDays(1))))
                .containsExactly("ran", null, "ran", "ran"));
    }

    @Test
    void skipsOrFailsACallOnlyWhileItsLockIsHeld() {
        Lease held = locks.acquire(LockRequest.of("outbox").waitTime(Applications.PATIENCE))
                .block();
        assertThat(billing.skipping()).isEmpty();
        assertThat(result(billing.skippingUni())).isNull();
        assertThatThrownBy(billing::failing).isInstanceOf(LockTimeoutException.class);
        assertThatThrownBy(() -> result(billing.failingUni())).isInstanceOf(LockTimeoutException.class);

        held.release().block();
        assertThat(billing.skipping()).contains("ran");
        assertThat(result(billing.failingUni())).isEqualTo("ran");
    }

    @Test
    void jobsNeedNeitherRedisNorTheSchemaOfTheGuard() throws SQLException {
        await().atMost(Applications.PATIENCE).until(() -> reports.runs.size() >= 2);

        reports.blocking();
        reports.reactive().await().atMost(Applications.PATIENCE);

        assertThat(reports.runs).containsExactlyInAnyOrder("blocking", "reactive");
        assertThat(Applications.query(pool, "SELECT to_regclass('fencing_guard')")).isNull();
    }
}
