package io.reactivelock.speed.fenced;

import static io.reactivelock.speed.fenced.WriteForm.FENCED;
import static io.reactivelock.speed.fenced.WriteForm.PLAIN;
import static io.reactivelock.speed.fenced.WriteForm.ROW_FENCED;
import static io.reactivelock.speed.fenced.WriteForm.VERTX_FENCED;
import static io.reactivelock.speed.fenced.WriteForm.VERTX_PLAIN;
import static io.reactivelock.speed.fenced.WriteForm.VERTX_ROW_FENCED;
import static io.reactivelock.speed.harness.TrialServers.DELAY;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.RoundTrip;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.testservers.PostgresServer;
import io.reactivelock.testservers.TcpProxy;
import java.util.List;
import java.util.Map;

/** The scenario that runs {@link FencedWrite} on its own PostgreSQL servers: plain, with fsync, and behind a delay. */
public final class FencedScenario implements Scenario {
    private static final List<WriteForm> ALL = List.of(WriteForm.values());

    /** A row of the table, with the key for fenced against plain writes over R2DBC. */
    private record Row(String metric, Workload workload, Metric key) {
        void addTo(ScenarioResult.Builder result, Scores scores) {
            ALL.stream()
                    .filter(form -> workload.subjects().contains(form))
                    .forEach(form -> result.figure(metric, "writes/s", form.title(), scores.of(form)));
            result.value(key, scores.ratio(FENCED, PLAIN));
        }
    }

    @Override
    public String name() {
        return "fenced";
    }

    @Override
    public String title() {
        return "Fenced writes to PostgreSQL";
    }

    @Override
    public ScenarioResult run(Bench bench) {
        try (PostgresServer fast = PostgresServer.start();
                PostgresServer durable = PostgresServer.start(Map.of("fsync", "on"));
                TcpProxy network = TcpProxy.to(fast.host(), fast.port())) {
            Accounts.create(fast.r2dbcUrl());
            Accounts.create(durable.r2dbcUrl());
            network.delayReplies(DELAY);
            String delayed = fast.r2dbcUrl().replace(":" + fast.port() + "/", ":" + network.port() + "/");
            ScenarioResult.Builder result = new ScenarioResult.Builder(this);
            roundTrips(fast.r2dbcUrl(), delayed, result);
            writes(bench, fast.r2dbcUrl(), durable.r2dbcUrl(), delayed, result);
            return result.note("The server is " + fast.description() + ", with `fsync=off` unless noted.")
                    .note("A proxy delays each reply by " + DELAY.toMillis() + " ms in the rows with a delay.")
                    .build();
        }
    }

    private static void roundTrips(String direct, String delayed, ScenarioResult.Builder result) {
        double millis = RoundTrip.millis(delayed);
        result.figure("round trip", "milliseconds", PLAIN.title(), RoundTrip.millis(direct))
                .figure("round trip, delay", "milliseconds", PLAIN.title(), millis)
                .value(Metric.FENCED_DELAYED_ROUND_TRIP, millis);
    }

    private static void writes(
            Bench bench, String fast, String durable, String delayed, ScenarioResult.Builder result) {
        Workload one = new Workload("connections1", fast, ALL, 3);
        Workload eight = new Workload("connections8", fast, ALL, 4);
        List<Row> rows = List.of(
                new Row("1 connection", one, Metric.FENCED_VS_PLAIN_1),
                new Row("8 connections", eight, Metric.FENCED_VS_PLAIN_8),
                new Row("1 connection, fsync", slow("connections1Fsync", durable), Metric.FENCED_FSYNC_VS_PLAIN_1),
                new Row("8 connections, fsync", slow("connections8Fsync", durable), Metric.FENCED_FSYNC_VS_PLAIN_8),
                new Row("1 connection, delay", slow("connections1Delayed", delayed), Metric.FENCED_DELAYED_VS_PLAIN_1),
                new Row(
                        "8 connections, delay",
                        slow("connections8Delayed", delayed),
                        Metric.FENCED_DELAYED_VS_PLAIN_8));
        Map<Workload, Scores> scores = Jmh.run(
                bench,
                FencedWrite.class,
                "form",
                rows.stream().map(Row::workload).toArray(Workload[]::new));
        rows.forEach(row -> row.addTo(result, row.workload().in(scores)));
        result.value(Metric.VERTX_FENCED_VS_PLAIN_1, one.in(scores).ratio(VERTX_FENCED, VERTX_PLAIN))
                .value(Metric.VERTX_FENCED_VS_PLAIN_8, eight.in(scores).ratio(VERTX_FENCED, VERTX_PLAIN))
                .value(Metric.ROW_FENCED_VS_PLAIN_1, one.in(scores).ratio(ROW_FENCED, PLAIN))
                .value(Metric.ROW_FENCED_VS_PLAIN_8, eight.in(scores).ratio(ROW_FENCED, PLAIN))
                .value(Metric.VERTX_ROW_FENCED_VS_PLAIN_1, one.in(scores).ratio(VERTX_ROW_FENCED, VERTX_PLAIN))
                .value(Metric.VERTX_ROW_FENCED_VS_PLAIN_8, eight.in(scores).ratio(VERTX_ROW_FENCED, VERTX_PLAIN));
    }

    private static Workload slow(String method, String server) {
        return new Workload(method, server, List.of(PLAIN, FENCED), 1);
    }
}
