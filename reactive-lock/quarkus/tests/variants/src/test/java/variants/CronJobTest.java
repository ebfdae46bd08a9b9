package variants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;

import io.quarkus.scheduler.Scheduled;
import io.quarkus.test.QuarkusUnitTest;
import io.reactivelock.quarkus.Locked;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CronJobTest {
    @RegisterExtension
    static final QuarkusUnitTest APPLICATION = Applications.with("scheduler")
            .assertException(error -> assertThat(error)
                    .hasStackTraceContaining("Reports.nightly: this job would run once on each instance"));

    @Singleton
    static class Reports {
        @Produces
        @Singleton
        static LockBackend backend() {
            return InMemoryLockBackend.create();
        }

        @Scheduled(cron = "0 0 3 * * ?")
        @Locked(value = "job:nightly", fenced = false)
        void nightly() {}
    }

    @Test
    void failsStartupWithoutOncePerPeriod() {
        fail("Startup should have failed");
    }
}
