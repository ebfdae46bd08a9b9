package io.reactivelock.quarkus.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.quarkus.runtime.LaunchMode;
import io.quarkus.scheduler.Scheduled;
import io.reactivelock.recipes.internal.Periods;
import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated("sets the launch mode")
class SchedulePeriodsTest {
    private final LaunchMode original = LaunchMode.current();

    interface Schedules {
        @Scheduled(cron = "0 30 2 * * ?", timeZone = "Europe/Berlin")
        void nightly();

        @Scheduled(cron = "0 0 * * * ?", timeZone = "Europe/Berlin")
        void hourly();

        @Scheduled(cron = "0 0 0 L * ?", timeZone = "UTC")
        void monthly();

        @Scheduled(cron = "*/5 * * * *", timeZone = "UTC")
        void unix();

        @Scheduled(every = "15m")
        void interval();

        @Scheduled(cron = "off")
        void cronOff();

        @Scheduled(every = "disabled")
        void intervalOff();
    }

    /** Berlin changes its clocks on 28 March and 31 October 2027, at 01:00 UTC. */
    @ParameterizedTest
    @CsvSource({
        "nightly, quartz, 01-10T01:30:00.250, 01-10T01:30, 01-11T01:30",
        "nightly, quartz, 10-31T01:30:00, 10-31T00:30, 11-01T01:30",
        "nightly, quartz, 10-31T01:10:00, 10-31T00:30, 11-01T01:30",
        "nightly, quartz, 03-29T00:30:00, 03-29T00:30, 03-30T00:30",
        "hourly, quartz, 10-31T01:00:01, 10-31T01:00, 10-31T02:00",
        "hourly, quartz, 03-28T01:00:01, 03-28T01:00, 03-28T02:00",
        "monthly, quartz, 02-10T12:00:00, 01-31T00:00, 02-28T00:00",
        "unix, unix, 01-10T01:34:59.999, 01-10T01:30, 01-10T01:35",
        "interval, quartz, 01-10T01:34:00, 01-10T01:30, 01-10T01:45"
    })
    void findsThePeriodAroundATime(String method, String cronType, String time, String start, String end) {
        Periods periods = SchedulePeriods.of(
                Fixtures.method(Schedules.class, method), Fixtures.settings("quarkus.scheduler.cron-type=" + cronType));

        assertThat(Instant.ofEpochMilli(periods.startOf(utc(time).toEpochMilli())))
                .isEqualTo(utc(start));
        assertThat(Instant.ofEpochMilli(periods.next(utc(time).toEpochMilli()))).isEqualTo(utc(end));
    }

    @ParameterizedTest
    @CsvSource({
        "cronOff, true, NORMAL, false",
        "intervalOff, true, NORMAL, false",
        "nightly, false, NORMAL, true",
        "nightly, false, TEST, false",
        "nightly, true, TEST, true",
        "interval, OFF, DEVELOPMENT, false"
    })
    void hasPeriodsUnlessItIsTurnedOff(String method, String isEnabled, LaunchMode mode, boolean hasPeriods) {
        Settings settings = Fixtures.settings("quarkus.scheduler.enabled=" + isEnabled);
        LaunchMode.set(mode);

        Periods periods = SchedulePeriods.of(Fixtures.method(Schedules.class, method), settings);

        assertThat(periods != null).isEqualTo(hasPeriods);
    }

    @AfterEach
    void restoreLaunchMode() {
        LaunchMode.set(original);
    }

    private static Instant utc(String time) {
        return ZonedDateTime.parse("2027-" + time + "Z").toInstant();
    }
}
