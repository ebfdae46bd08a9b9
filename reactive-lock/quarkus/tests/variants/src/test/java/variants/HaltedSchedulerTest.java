package variants;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.scheduler.Scheduled;
import io.quarkus.scheduler.Scheduler;
import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.LockClient;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.testkit.InMemoryLockBackend;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class HaltedSchedulerTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION =
            Applications.with("scheduler").overrideConfigKey("quarkus.scheduler.start-mode", "halted");

    @Singleton
    static class Reports {
        final CompletableFuture<Void> run = new CompletableFuture<>();

        /** The store has the record of a run in an earlier year. */
        @Produces
        @Singleton
        static LockClient locks() {
            LockClient locks = LockClient.create(InMemoryLockBackend.create());
            Instant year = Instant.parse("2020-01-01T00:00:00Z");
            locks.notes()
                    .orElseThrow()
                    .write("reactive-lock:period:job:year", year.toEpochMilli(), year.toString(), Duration.ofDays(1))
                    .block();
            return locks;
        }

        @Scheduled(cron = "0 0 0 1 1 ?", timeZone = "UTC")
        @Locked(value = "job:year", oncePerPeriod = true, catchUp = true, fenced = false)
        void yearly() {
            run.complete(null);
        }
    }

    @Inject
    Reports reports;

    @Inject
    Scheduler scheduler;

    @Test
    void catchesUpWhenTheSchedulerResumes() {
        assertThat(reports.run).isNotDone();

        scheduler.resume();

        assertThat(reports.run).succeedsWithin(Applications.PATIENCE);
    }
}
