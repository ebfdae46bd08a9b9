package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.internal.scheduling.JobProcess.PERIOD_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.RedisServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three {@link JobProcess}es are paused and restarted in turn. Each pause starts between two runs, and ends so late in
 * another period that the control's minimum hold time is over.
 */
@Tag("nightly")
@DisabledOnOs(OS.WINDOWS)
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@DisplayName("I11: three processes run each period once, despite rolling restarts and pauses")
class RollingJobsTest {
    private static final int PERIODS = 100;

    private final String prefix = UUID.randomUUID().toString();
    private final List<Process> processes = new ArrayList<>();

    @TempDir
    Path logs;

    /** For a run, the times are those of the grant and of the start of the work. */
    private record Event(long from, long to) {}

    @AfterEach
    void kill() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Test
    void onRedis() throws Exception {
        runOn("Redis", RedisServer.shared().uri());
    }

    @Test
    void onPostgres() throws Exception {
        runOn("PostgreSQL", PostgresServer.shared().r2dbcUrl());
    }

    private void runOn(String store, String url) throws Exception {
        for (int i = 0; i < 3; i++) {
            start(url);
        }
        long first = currentPeriod() + 1;
        int restarts = 0;
        while (healthyPeriods(first, currentPeriod()).size() < PERIODS) {
            for (Process process : processes.subList(restarts, restarts + 3)) {
                signalLateInNextPeriod(process, "STOP");
                awaitLateInNextPeriod();
                signalLateInNextPeriod(process, "CONT");
            }
            Process oldest = processes.get(restarts++);
            signalLateInNextPeriod(oldest, "TERM");
            assertThat(oldest.onExit()).succeedsWithin(PATIENCE);
            start(url);
        }
        long end = currentPeriod();
        processes.forEach(Process::destroy);
        processes.forEach(process -> assertThat(process.onExit()).succeedsWithin(PATIENCE));

        Set<Long> healthy = healthyPeriods(first, end);
        System.out.printf(
                "%s: %d periods, %d healthy, %d restarts, %d pauses%n",
                store, end - first, healthy.size(), restarts, 3 * restarts);
        for (String job : List.of("control", "annotation", "every")) {
            List<Long> periods = periodsOfRuns(job);
            long duplicates = periods.size() - periods.stream().distinct().count();
            long missed = LongStream.range(first, end)
                    .filter(period -> !periods.contains(period))
                    .count();
            System.out.printf("%s, %s: %d duplicates, %d missed%n", store, job, duplicates, missed);
            if (job.equals("control")) {
                assertThat(duplicates).isPositive();
            } else {
                assertThat(periods).as(job).doesNotHaveDuplicates().containsAll(healthy);
            }
        }
    }

    /** A run that crosses a boundary before its work starts belongs to the first of those periods that has no run. */
    private List<Long> periodsOfRuns(String job) {
        List<Long> periods = new ArrayList<>();
        long last = 0;
        for (Event run : events(job)) {
            last = Math.min(Math.max(last + 1, run.from / PERIOD_MILLIS), run.to / PERIOD_MILLIS);
            periods.add(last);
        }
        return periods;
    }

    /** Returns the periods in which an instance was triggered on time, and the machine did not stall a holder. */
    private Set<Long> healthyPeriods(long first, long end) {
        Set<Long> periods = new TreeSet<>();
        events("heartbeat").stream()
                .filter(beat -> beat.from % PERIOD_MILLIS < PERIOD_MILLIS / 4)
                .forEach(beat -> periods.add(beat.from / PERIOD_MILLIS));
        events("step").stream()
                .filter(step -> step.to - step.from > PERIOD_MILLIS / 4)
                .flatMapToLong(step -> LongStream.rangeClosed(step.from / PERIOD_MILLIS, step.to / PERIOD_MILLIS + 1))
                .forEach(periods::remove);
        periods.removeIf(period -> period < first || period >= end);
        return periods;
    }

    private List<Event> events(String kind) {
        Pattern line = Pattern.compile("event " + kind + " (\\d+) (\\d+)\n");
        return IntStream.range(0, processes.size())
                .mapToObj(this::output)
                .flatMap(output -> line.matcher(output).results())
                .map(match -> new Event(Long.parseLong(match.group(1)), Long.parseLong(match.group(2))))
                .sorted(Comparator.comparingLong(Event::to))
                .toList();
    }

    private void start(String url) throws IOException {
        int number = processes.size();
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        processes.add(new ProcessBuilder(
                        java,
                        "-Xmx128m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        JobProcess.class.getName(),
                        url,
                        prefix)
                .redirectErrorStream(true)
                .redirectOutput(log(number))
                .start());
        eventually(() -> assertThat(output(number)).contains("event heartbeat"));
    }

    private File log(int process) {
        return logs.resolve(process + ".log").toFile();
    }

    private String output(int process) {
        return Assertions.contentOf(log(process));
    }

    private static void signalLateInNextPeriod(Process process, String signal) throws Exception {
        awaitLateInNextPeriod();
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }

    private static void awaitLateInNextPeriod() {
        long time = (currentPeriod() + 1) * PERIOD_MILLIS + PERIOD_MILLIS * 6 / 10;
        waitUntil(() -> System.currentTimeMillis() >= time);
    }

    private static long currentPeriod() {
        return System.currentTimeMillis() / PERIOD_MILLIS;
    }
}
