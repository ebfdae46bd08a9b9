package io.reactivelock.speed.database;

import static io.reactivelock.speed.database.DatabaseLock.BARE;
import static io.reactivelock.speed.database.DatabaseLock.REACTIVE_LOCK;
import static io.reactivelock.speed.database.DatabaseLock.SHEDLOCK_R2DBC;
import static io.reactivelock.speed.database.DatabaseLock.SPRING_INTEGRATION;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.CpuProfiler;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Metric;
import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.harness.Scenario;
import io.reactivelock.speed.harness.ScenarioResult;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.testservers.PostgresServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The scenario that runs {@link DatabaseCycle} and {@link Purchases} on its own PostgreSQL server. */
public final class DatabaseScenario implements Scenario {
    /** The purchases of a turn, as a share of the plan's hand-offs. */
    private static final int PURCHASE_DIVISOR = 20;

    private static final int WARM_UP_TURNS = 50;
    private static final int TURNS = 10;

    @Override
    public String name() {
        return "database";
    }

    @Override
    public String title() {
        return "Locks in PostgreSQL";
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public ScenarioResult run(Bench bench) {
        try (PostgresServer postgres = PostgresServer.start()) {
            ScenarioResult.Builder result = new ScenarioResult.Builder(this);
            Workload lone = new Workload("inFlight1", postgres.r2dbcUrl(), List.of(DatabaseLock.values()), 4);
            Workload concurrent = new Workload("inFlight8", postgres.r2dbcUrl(), List.of(DatabaseLock.values()), 4);
            Map<Workload, Scores> scores = Jmh.run(bench, DatabaseCycle.class, "lock", lone, concurrent);
            Scores one = lone.in(scores);
            Scores eight = concurrent.in(scores);
            cycles(one, "1 in flight", result);
            cycles(eight, "8 in flight", result);
            purchases(bench, postgres, result);
            return result.note("The server is " + postgres.description() + ", with `fsync=off`.")
                    .value(Metric.DATABASE_CPU1_VS_BARE, one.cpuRatio(REACTIVE_LOCK, BARE))
                    .value(Metric.DATABASE_CPU8_VS_BARE, eight.cpuRatio(REACTIVE_LOCK, BARE))
                    .value(Metric.DATABASE1_VS_BARE, one.ratio(REACTIVE_LOCK, BARE))
                    .value(Metric.DATABASE8_VS_BARE, eight.ratio(REACTIVE_LOCK, BARE))
                    .value(Metric.DATABASE8_VS_SHEDLOCK, eight.ratio(REACTIVE_LOCK, SHEDLOCK_R2DBC))
                    .value(Metric.DATABASE8_VS_SPRING, eight.ratio(REACTIVE_LOCK, SPRING_INTEGRATION))
                    .build();
        }
    }

    private static void cycles(Scores scores, String metric, ScenarioResult.Builder result) {
        for (DatabaseLock lock : DatabaseLock.values()) {
            result.figure(metric, "cycles/s", lock.title(), scores.of(lock))
                    .figure("client CPU, " + metric, "µs CPU/cycle", lock.title(), scores.of(lock, CpuProfiler.CLIENT))
                    .figure("server CPU, " + metric, "µs CPU/cycle", lock.title(), scores.of(lock, CpuProfiler.SERVER));
        }
    }

    private static void purchases(Bench bench, PostgresServer postgres, ScenarioResult.Builder result) {
        bench.progress().accept("Purchases");
        try (Purchases one = Purchases.inOneDatabase(postgres.r2dbcUrl());
                Purchases two = Purchases.inRedisAndPostgres(bench.redis(), postgres.r2dbcUrl())) {
            List<Purchases> both = List.of(one, two);
            int perTurn = Math.max(1, bench.plan().handOffs() / PURCHASE_DIVISOR);
            both.forEach(purchases -> purchases.time(WARM_UP_TURNS * perTurn));
            List<Double> inOne = new ArrayList<>();
            List<Double> inTwo = new ArrayList<>();
            for (int round = 0; round < bench.plan().rounds(); round++) {
                both.forEach(Purchases::forget);
                for (int turn = 0; turn < TURNS; turn++) {
                    both.forEach(purchases -> purchases.time(perTurn));
                }
                inOne.add(one.micros());
                inTwo.add(two.micros());
            }
            result.figure("lock and fenced write, p50", "microseconds", "lock in PostgreSQL", Ratios.median(inOne))
                    .figure("lock and fenced write, p50", "microseconds", "lock in Redis", Ratios.median(inTwo))
                    .value(Metric.DATABASE_PURCHASE_VS_REDIS, Ratios.medianRatio(inOne, inTwo));
        }
    }
}
