package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.releases.ChildProcess;
import io.reactivelock.releases.Release;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.upgrades.application.DailyJob;
import io.reactivelock.upgrades.application.RedisApplication;
import io.reactivelock.upgrades.application.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A period's record is the text of a note, which is the same in every store. */
@DisplayName("Job periods 2")
class JobPeriodsTest {
    private static final Path FIXTURE = Path.of("src/test/resources/job-periods-2.tsv");
    private static final Instant FIRST = DailyJob.PERIOD;
    private static final Duration LATER = Duration.ofHours(1);

    @AutoClose
    private final RedisServer server = RedisServer.start();

    private final List<String> address = List.of(server.uri() + "?timeout=" + Scenario.PATIENCE.toSeconds() + "s");

    @AutoClose
    private final RedisApplication today = new RedisApplication(address);

    private final LockNotes notes = today.backend().notes().orElseThrow();

    /** Makes one call for a period, an hour later for each earlier call, and returns whether the work has started. */
    private boolean starts(String job, Instant period, int earlierCalls, boolean fails) {
        Instant time = period.plus(LATER.multipliedBy(earlierCalls));
        return DailyJob.starts(
                today,
                job,
                time,
                fails,
                (locked, work) -> locked.application("the shop").attempts(2).oncePer(period, work));
    }

    private static List<String[]> fixture() throws IOException {
        return Files.readAllLines(FIXTURE).stream()
                .map(row -> row.split("\t", -1))
                .toList();
    }

    @Test
    void repeatsOnlyTheOpenPeriodOfTheFixture() throws IOException {
        fixture().forEach(row -> await(notes.write(row[0], Long.parseLong(row[1]), row[2], Scenario.DAY)));

        assertThat(List.of("open", "completed", "exhausted"))
                .filteredOn(job -> starts(job, FIRST, 5, false))
                .containsExactly("open");
    }

    @Test
    void writesTheTextsOfTheFixture() throws IOException {
        starts("open", FIRST, 0, true);
        starts("completed", FIRST, 0, false);
        starts("exhausted", FIRST, 0, true);
        starts("exhausted", FIRST, 1, true);

        assertThat(fixture())
                .hasSize(3)
                .allSatisfy(row -> assertThat(
                                withoutGrant(await(notes.read(row[0])).text()))
                        .isEqualTo(withoutGrant(row[2])));
    }

    private static String withoutGrant(String record) {
        return record.replaceFirst(" \\p{XDigit}{32} ", " HOLDER ").replaceFirst(" \\d+ the shop", " TOKEN the shop");
    }

    @Test
    @Tag("mixed")
    void aPeriodHasEitherOneAttemptOfTheReleaseOrAllOfToday(@TempDir Path folder) throws Exception {
        ApplicationBuild released = ApplicationBuild.of(
                Release.MAIN_8EF5EB368,
                RedisApplication.class,
                new String[] {"reactive-lock-redis", "fencing-guard-redis"},
                folder);
        Instant second = FIRST.plus(Scenario.DAY);

        assertThat(starts(DailyJob.NAME, FIRST, 0, true)).isTrue();
        assertThat(failingRun(released, FIRST))
                .as("the release skips an open period")
                .contains("started false");
        assertThat(starts(DailyJob.NAME, FIRST, 1, false))
                .as("today repeats it")
                .isTrue();
        assertThat(failingRun(released, second))
                .as("the release runs the next period")
                .contains("started true");
        assertThat(starts(DailyJob.NAME, second, 1, false))
                .as("today does not repeat the release's failed run")
                .isFalse();
        assertThat(starts(DailyJob.NAME, second.plus(Scenario.DAY), 0, false)).isTrue();
    }

    private String failingRun(ApplicationBuild build, Instant period) throws Exception {
        ProcessBuilder command = build.command("job", address);
        command.environment().put(DailyJob.PERIOD_VARIABLE, period.toString());
        return ChildProcess.run(command);
    }
}
