package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClient;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedContexts;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.ScheduledFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.support.NoOpTaskScheduler;

@DisplayName("A cron job without a zone has the zone of its scheduler")
class JobZoneTest {
    private static final ZoneId ZONE = ZoneOffset.ofHoursMinutes(7, 13); // no machine has it as its default

    private final ApplicationContextRunner application =
            LockedContexts.withLocks().withBean(Report.class);

    @EnableScheduling
    static class Report {
        @Scheduled(cron = "@yearly", scheduler = "${scheduler:}")
        @Locked(name = "report", oncePerPeriod = true)
        public void write() {}
    }

    private static TaskScheduler inZone() {
        return withClock(Clock.system(ZONE));
    }

    private static TaskScheduler withClock(Clock clock) {
        return new NoOpTaskScheduler() {
            @Override
            public Clock getClock() {
                return clock;
            }

            @Override
            public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
                return null;
            }
        };
    }

    @Test
    void usesTheOnlyScheduler() {
        assertPeriodStartsAtMidnight(application.withBean(TaskScheduler.class, JobZoneTest::inZone));
    }

    @ParameterizedTest
    @CsvSource({"taskScheduler, ''", "reports, reports"})
    void selectsOneOfSeveralSchedulers(String bean, String qualifier) {
        assertPeriodStartsAtMidnight(application
                .withPropertyValues("scheduler=" + qualifier)
                .withBean(NoOpTaskScheduler.class)
                .withBean(bean, TaskScheduler.class, JobZoneTest::inZone));
    }

    @Test
    void prefersTheSchedulerOfAConfigurer() {
        assertPeriodStartsAtMidnight(application
                .withBean(NoOpTaskScheduler.class)
                .withBean(SchedulingConfigurer.class, () -> tasks -> tasks.setTaskScheduler(inZone())));
    }

    @Test
    void usesTheDefaultZoneIfTheSchedulerIsAMockWithoutAClock() {
        assertPeriodStartsAtMidnight(
                application.withBean(TaskScheduler.class, () -> withClock(null)), ZoneId.systemDefault());
    }

    private static void assertPeriodStartsAtMidnight(ApplicationContextRunner runner) {
        assertPeriodStartsAtMidnight(runner, ZONE);
    }

    private static void assertPeriodStartsAtMidnight(ApplicationContextRunner runner, ZoneId zone) {
        runner.run(context -> {
            context.getBean(Report.class).write();
            LockNotes notes = context.getBean(LockClient.class).notes().orElseThrow();
            long start =
                    notes.read("reactive-lock:period:report").block(PATIENCE).token();

            assertThat(Instant.ofEpochMilli(start).atZone(zone).toLocalTime()).hasToString("00:00");
        });
    }
}
