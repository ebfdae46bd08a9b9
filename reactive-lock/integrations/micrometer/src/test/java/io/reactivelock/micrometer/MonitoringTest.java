package io.reactivelock.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Compares the expressions of the dashboard and the alerts with the series that Prometheus scrapes. */
@DisplayName("The dashboard and the alerts")
class MonitoringTest {
    private static final Path FOLDER = Path.of("../../../docs/monitoring");
    private static final Path DASHBOARD = FOLDER.resolve("grafana-dashboard.json");
    private static final Path ALERTS = FOLDER.resolve("prometheus-alerts.yml");

    private static final Pattern SAMPLE = Pattern.compile("^([a-z_]+)(?:\\{(.*)\\})? ", Pattern.MULTILINE);
    private static final Pattern LABEL = Pattern.compile("([a-z_]+)=\"([^\"]*)\"");
    private static final Pattern SELECTOR =
            Pattern.compile("((?:reactive_lock|fencing_guard)[a-z_]*)(?:\\{([^}]*)\\})?");
    private static final Pattern MATCHER = Pattern.compile("([a-z_]+)(=~|!=|!~|=)\"([^\"]*)\"");
    private static final Pattern GROUPING = Pattern.compile("by \\(([^)]*)\\)");
    private static final Pattern ALERT_EXPRESSION = Pattern.compile("^ +expr: (.*)$", Pattern.MULTILINE);

    /** The labels that Prometheus adds to each scraped sample. */
    private static final Set<String> LABELS_OF_THE_SERVER = Set.of("job", "instance");

    /** The label whose values depend on the application. {@link JobAlertTest} covers the matchers on it. */
    private static final String JOB_NAME = "name";

    /** The values of each label, by series name. */
    private static final Map<String, Map<String, Set<String>>> SERIES = new TreeMap<>();

    @BeforeAll
    static void scrape() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        EveryEvent.trigger(registry);
        SAMPLE.matcher(registry.scrape()).results().forEach(sample -> {
            Map<String, Set<String>> labels = SERIES.computeIfAbsent(sample.group(1), unseen -> new TreeMap<>());
            if (sample.group(2) != null) {
                LABEL.matcher(sample.group(2))
                        .results()
                        .forEach(label -> labels.computeIfAbsent(label.group(1), unseen -> new TreeSet<>())
                                .add(label.group(2)));
            }
        });
    }

    private static List<String> dashboardExpressions() throws IOException {
        JsonNode dashboard = JsonMapper.shared().readTree(Files.readString(DASHBOARD));
        List<String> expressions = new ArrayList<>();
        for (JsonNode panel : dashboard.required("panels")) {
            for (JsonNode target : panel.required("targets")) {
                expressions.add(target.required("expr").asString());
            }
        }
        for (JsonNode variable : dashboard.required("templating").required("list")) {
            if (variable.required("type").asString().equals("query")) {
                expressions.add(variable.required("query").required("query").asString());
            }
        }
        return expressions;
    }

    private static List<String> alertExpressions() throws IOException {
        return ALERT_EXPRESSION
                .matcher(Files.readString(ALERTS))
                .results()
                .map(expression -> expression.group(1))
                .toList();
    }

    /** Returns the series, labels and values in an expression that do not exist. */
    private static List<String> unknown(String expression) {
        List<String> unknown = new ArrayList<>();
        Set<String> labelsOfAll = new TreeSet<>(LABELS_OF_THE_SERVER);
        for (MatchResult selector : SELECTOR.matcher(expression).results().toList()) {
            Map<String, Set<String>> labels = SERIES.get(selector.group(1));
            if (labels == null) {
                unknown.add("series " + selector.group(1));
                continue;
            }
            labelsOfAll.addAll(labels.keySet());
            if (selector.group(2) != null) {
                MATCHER.matcher(selector.group(2)).results().forEach(matcher -> {
                    String label = matcher.group(1);
                    if (LABELS_OF_THE_SERVER.contains(label)) {
                        return;
                    }
                    if (!labels.containsKey(label)) {
                        unknown.add("label " + label + " of " + selector.group(1));
                    } else if (!matcher.group(3).startsWith("$") && !label.equals(JOB_NAME)) {
                        Stream.of(matcher.group(3).split("\\|"))
                                .filter(value -> !labels.get(label).contains(value))
                                .forEach(value -> unknown.add("value " + value + " of " + label));
                    }
                });
            }
        }
        GROUPING.matcher(expression)
                .results()
                .flatMap(grouping -> Stream.of(grouping.group(1).split(", *")))
                .filter(label -> !labelsOfAll.contains(label))
                .forEach(label -> unknown.add("label " + label));
        return unknown;
    }

    @Test
    @DisplayName("query only series, labels and values that exist")
    void queryOnlyExistingSeries() throws IOException {
        List<String> expressions = new ArrayList<>(dashboardExpressions());
        expressions.addAll(alertExpressions());

        assertThat(expressions)
                .hasSizeGreaterThan(12)
                .allSatisfy(expression ->
                        assertThat(unknown(expression)).as(expression).isEmpty());
    }

    @Test
    @DisplayName("control: an unknown series, label or value is detected")
    void detectsAnUnknownSeriesLabelOrValue() {
        assertThat(unknown(
                        "sum by (job, shop) (rate(reactive_lock_lost_total{reason=\"stolen|taken\",owner=\"a\"}[5m]))"))
                .containsExactly("value stolen of reason", "label owner of reactive_lock_lost_total", "label shop");
        assertThat(unknown("reactive_lock_lost")).containsExactly("series reactive_lock_lost");
    }

    @Test
    @DisplayName("show every meter")
    void showEveryMeter() throws IOException {
        String dashboard = dashboardExpressions().stream().collect(Collectors.joining("\n"));
        Set<String> shown = SELECTOR.matcher(dashboard)
                .results()
                .map(selector -> selector.group(1))
                .collect(Collectors.toSet());

        assertThat(LockMeter.values())
                .allSatisfy(meter -> assertThat(shown)
                        .as(meter.id)
                        .anyMatch(series -> series.startsWith(meter.id.replace('.', '_'))));
    }

    @Test
    @DisplayName("warn of long waits, lost leases and refused writes")
    void warnOfLongWaitsLostLeasesAndRefusedWrites() throws IOException {
        assertThat(alertExpressions()).hasSize(6);
        assertThat(Files.readString(ALERTS))
                .contains("ReactiveLockWaitTooLong", "ReactiveLockLeaseLost", "FencingGuardStaleWrite");
    }

    @Test
    @DisplayName("do not warn of a single long wait")
    void ignoreASingleLongWait() throws IOException {
        long pendingMinutes = Pattern.compile("(?s)ReactiveLockWaitTooLong.*?for: (\\d+)m")
                .matcher(Files.readString(ALERTS))
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .findFirst()
                .orElseThrow();
        MockClock clock = new MockClock();
        PrometheusMeterRegistry registry =
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), clock);
        EveryEvent.trigger(registry);
        Timer waits =
                registry.get("reactive.lock.acquire").tag("outcome", "acquired").timer();

        waits.record(Duration.ofSeconds(6));
        assertThat(waits.max(TimeUnit.SECONDS)).isGreaterThan(5);
        clock.add(Duration.ofMinutes(pendingMinutes));

        assertThat(waits.max(TimeUnit.SECONDS)).isZero();
    }

    @Test
    @DisplayName("warn of a store that does not answer, and not of a held lock")
    void warnOfAnUnreachableStore() throws IOException {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        FaultyLockBackend store = FaultyLockBackend.around(InMemoryLockBackend.create(time), time);
        LockClient locks = LockClient.create(
                store, LockClientOptions.defaults().scheduler(time).observer(LockMetrics.create(registry)));
        Mono<Void> work = locks.<Void>withLock(LockRequest.of("order:1"), lease -> Mono.never())
                .onErrorComplete();
        String errors = "reactive_lock_acquire_seconds_count{lock=\"order\",outcome=\"error\"} ";

        work.subscribe();
        work.subscribe();
        time.advanceTimeBy(Duration.ofMinutes(1));
        assertThat(registry.scrape()).contains(errors + "0");

        Stream.of(LockOperation.values())
                .forEach(operation -> store.always(operation, LockFault.delayRequest(Duration.ofDays(1))));
        time.advanceTimeBy(Duration.ofMinutes(1));
        work.subscribe();
        time.advanceTimeBy(Duration.ofMinutes(1));
        time.dispose();

        assertThat(registry.scrape()).contains(errors + "1");
        assertThat(alertExpressions())
                .anyMatch(alert -> alert.contains("reactive_lock_acquire_seconds_count{outcome=\"error\"}"));
    }
}
