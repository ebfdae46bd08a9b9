package io.reactivelock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.recipes.LockedJob;
import io.reactivelock.recipes.internal.FixedPeriods;
import io.reactivelock.recipes.internal.ScheduledJob;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.PromtoolExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;
import tools.jackson.databind.json.JsonMapper;

/** Runs a job in virtual time, scrapes its pods every minute, and lets Prometheus evaluate the shipped rules. */
@Tag("nightly")
@DisplayName("I15: the alerts for overdue and failed jobs")
class JobAlertTest {
    @RegisterExtension
    static final PromtoolExtension PROMTOOL = new PromtoolExtension();

    private static final Path RULES = Path.of("../../../docs/monitoring/prometheus-alerts.yml");
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(reactive_lock_job\\w+)\\{(.*)} (.*)$");
    private static final LockRequest REQUEST = LockRequest.of("job:report");
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int MINUTES = 240;

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
    private final Map<String, String[]> series = new TreeMap<>();

    /** A pod that is removed from this list is killed: its threads stop, and it writes nothing more. */
    private final List<Pod> pods = new ArrayList<>();

    private Mono<?> work = Mono.empty();
    private boolean isTriggered = true;
    private int attempts = 1;
    private int started;

    @TempDir
    private Path folder;

    private record Pod(String name, VirtualTimeScheduler threads, PrometheusMeterRegistry registry) {}

    @Test
    void firesForAFailedRunUntilTheNextSuccess() throws Exception {
        restartAll();
        runUntil(100);
        work = Mono.error(new IllegalStateException("as planned"));
        runUntil(160);
        restartAll();
        work = Mono.empty();

        assertFires(minute -> minute > 150 && minute < 180);
    }

    @Test
    void firesForAKilledRun() throws Exception {
        restartAll();
        runUntil(100);
        work = Mono.never();
        runUntil(122);
        restartAll();
        work = Mono.empty();

        assertFires(minute -> minute > 150 && minute < 180);
    }

    @Test
    void firesForAJobThatIsNeverTriggeredHoweverOftenItsPodsRestart() throws Exception {
        isTriggered = false;
        for (int minute = 20; minute < MINUTES; minute += 20) {
            restartAll();
            runUntil(minute);
        }

        assertFires(minute -> minute > 150); // a fixed rate is due at the end of its first full period
    }

    @Test
    void firesIfNoPodIsUpAtTheScheduledTime() throws Exception {
        restartAll();
        runUntil(100);
        pods.clear();

        assertFires(minute -> minute > 150);
    }

    @Test
    void staysQuietThroughRollingRestarts() throws Exception {
        restartAll();
        for (int minute = 3; minute < MINUTES; minute += 7) {
            runUntil(minute);
            pods.remove(0);
            startPod();
        }

        assertFires(minute -> false);
    }

    @Test
    void staysQuietIfAllPodsRestartBeforeTheSuccessIsScraped() throws Exception {
        restartAll();
        runUntil(119);
        advanceOneMinute();
        restartAll();

        assertFires(minute -> false);
    }

    @Test
    void reportsAFailureOnlyAfterTheLastAttempt() throws Exception {
        attempts = 7; // the last one starts 31.5 minutes after the first
        restartAll();
        runUntil(59);
        work = Mono.error(new IllegalStateException("as planned"));
        runUntil(63);
        work = Mono.empty();
        runUntil(119);
        work = Mono.error(new IllegalStateException("as planned"));
        runUntil(160);
        work = Mono.empty();

        assertFires("ReactiveLockJobFailed", minute -> minute >= 157 && minute < 180);
    }

    private void restartAll() {
        pods.clear();
        while (pods.size() < 3) {
            startPod();
        }
    }

    private void startPod() {
        Pod pod = new Pod(
                "pod-" + started++,
                VirtualTimeScheduler.create(),
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
        pod.threads().advanceTimeBy(Duration.ofMinutes(minute()));
        LockClient locks = LockClient.create(
                store,
                LockClientOptions.defaults().scheduler(pod.threads()).observer(LockMetrics.create(pod.registry())));
        if (isTriggered) {
            LockedJob.create(locks, REQUEST, pod.name())
                    .attempts(attempts)
                    .every(HOUR, lease -> work)
                    .subscribe();
        } else {
            ScheduledJob.Host host = new ScheduledJob.Host("", pod.name(), () -> false);
            ScheduledJob.annotated(locks, REQUEST, new FixedPeriods(HOUR), host, 1, false)
                    .register();
        }
        pods.add(pod);
    }

    private int minute() {
        return (int) time.now(TimeUnit.MINUTES);
    }

    private void advanceOneMinute() {
        for (int second = 0; second < 60; second++) {
            time.advanceTimeBy(Duration.ofSeconds(1));
            pods.forEach(pod -> pod.threads().advanceTimeBy(Duration.ofSeconds(1)));
        }
    }

    private void runUntil(int minute) {
        while (minute() < minute) {
            pods.forEach(this::scrape);
            advanceOneMinute();
        }
    }

    private void scrape(Pod pod) {
        SAMPLE.matcher(pod.registry().scrape()).results().forEach(sample -> {
            String name = "%s{job=\"shop\",instance=\"%s\",%s}".formatted(sample.group(1), pod.name(), sample.group(2));
            series.computeIfAbsent(
                                    name,
                                    unseen -> Collections.nCopies(MINUTES, "_").toArray(String[]::new))[minute()] =
                    sample.group(3);
        });
    }

    private void assertFires(IntPredicate atMinute) throws IOException, InterruptedException {
        assertFires("ReactiveLockJobOverdue", atMinute);
    }

    /** Checks the alert at every minute of the scenario. */
    private void assertFires(String alert, IntPredicate atMinute) throws IOException, InterruptedException {
        runUntil(MINUTES);
        assertThat(series).isNotEmpty();
        List<?> input = series.entrySet().stream()
                .map(each -> Map.of("series", each.getKey(), "values", String.join(" ", each.getValue())))
                .toList();
        List<?> firing = List.of(Map.of("labels", "{name=\"" + REQUEST.name() + "\"}", "value", 1));
        List<?> expected = IntStream.range(0, MINUTES)
                .mapToObj(minute -> Map.of(
                        "expr",
                        "count by (name) (ALERTS{alertname=\"" + alert + "\",alertstate=\"firing\"})",
                        "eval_time",
                        minute + "m",
                        "exp_samples",
                        atMinute.test(minute) ? firing : List.of()))
                .toList();
        Path scenario = folder.resolve("scenario.json");
        Path output = folder.resolve("output.txt");
        JsonMapper.shared()
                .writeValue(
                        scenario,
                        Map.of(
                                "rule_files", List.of(RULES.toRealPath().toString()),
                                "tests",
                                        List.of(Map.of(
                                                "interval",
                                                "1m",
                                                "input_series",
                                                input,
                                                "promql_expr_test",
                                                expected))));

        Process promtool = new ProcessBuilder(PROMTOOL.command(), "test", "rules", scenario.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(promtool.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(promtool.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            promtool.destroyForcibly();
        }
    }
}
