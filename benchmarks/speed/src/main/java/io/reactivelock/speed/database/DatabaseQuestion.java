package io.reactivelock.speed.database;

import static io.reactivelock.speed.database.DatabaseLock.BARE;
import static io.reactivelock.speed.database.DatabaseLock.REACTIVE_LOCK;
import static io.reactivelock.speed.database.DatabaseLock.SHEDLOCK_R2DBC;
import static io.reactivelock.speed.database.DatabaseLock.SPRING_INTEGRATION;

import io.reactivelock.speed.harness.Bench;
import io.reactivelock.speed.harness.CpuProfiler;
import io.reactivelock.speed.harness.Jmh;
import io.reactivelock.speed.harness.Key;
import io.reactivelock.speed.harness.Question;
import io.reactivelock.speed.harness.QuestionResult;
import io.reactivelock.speed.harness.Ratios;
import io.reactivelock.speed.harness.Scores;
import io.reactivelock.speed.harness.Workload;
import io.reactivelock.testservers.PostgresServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The question that runs {@link DatabaseCycle} and {@link Purchases} on its own PostgreSQL server. */
public final class DatabaseQuestion implements Question {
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
    public Set<Key> keys() {
        return Set.of(
                Key.DATABASE_CPU1_VS_BARE,
                Key.DATABASE_CPU8_VS_BARE,
                Key.DATABASE1_VS_BARE,
                Key.DATABASE8_VS_BARE,
                Key.DATABASE8_VS_SHEDLOCK,
                Key.DATABASE8_VS_SPRING,
                Key.DATABASE_PURCHASE_VS_REDIS);
    }

    @Override
    public boolean isQuick() {
        return false;
    }

    @Override
    public QuestionResult answer(Bench bench) {
        try (PostgresServer postgres = PostgresServer.start()) {
            QuestionResult.Builder answer = new QuestionResult.Builder(this);
            Workload lone = new Workload("inFlight1", postgres.r2dbcUrl(), List.of(DatabaseLock.values()), 4);
            Workload concurrent = new Workload("inFlight8", postgres.r2dbcUrl(), List.of(DatabaseLock.values()), 4);
            Map<Workload, Scores> scores = Jmh.run(bench, DatabaseCycle.class, "lock", lone, concurrent);
            Scores one = lone.in(scores);
            Scores eight = concurrent.in(scores);
            cycles(one, "1 in flight", answer);
            cycles(eight, "8 in flight", answer);
            purchases(bench, postgres, answer);
            return answer.note("The server is " + postgres.description() + ", with `fsync=off`.")
                    .value(Key.DATABASE_CPU1_VS_BARE, one.cpuRatio(REACTIVE_LOCK, BARE))
                    .value(Key.DATABASE_CPU8_VS_BARE, eight.cpuRatio(REACTIVE_LOCK, BARE))
                    .value(Key.DATABASE1_VS_BARE, one.ratio(REACTIVE_LOCK, BARE))
                    .value(Key.DATABASE8_VS_BARE, eight.ratio(REACTIVE_LOCK, BARE))
                    .value(Key.DATABASE8_VS_SHEDLOCK, eight.ratio(REACTIVE_LOCK, SHEDLOCK_R2DBC))
                    .value(Key.DATABASE8_VS_SPRING, eight.ratio(REACTIVE_LOCK, SPRING_INTEGRATION))
                    .build();
        }
    }

    private static void cycles(Scores scores, String metric, QuestionResult.Builder answer) {
        for (DatabaseLock lock : DatabaseLock.values()) {
            answer.figure(metric, "cycles/s", lock.title(), scores.of(lock))
                    .figure("client CPU, " + metric, "µs CPU/cycle", lock.title(), scores.of(lock, CpuProfiler.CLIENT))
                    .figure("server CPU, " + metric, "µs CPU/cycle", lock.title(), scores.of(lock, CpuProfiler.SERVER));
        }
    }

    private static void purchases(Bench bench, PostgresServer postgres, QuestionResult.Builder answer) {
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
            answer.figure("lock and fenced write, p50", "microseconds", "lock in PostgreSQL", Ratios.median(inOne))
                    .figure("lock and fenced write, p50", "microseconds", "lock in Redis", Ratios.median(inTwo))
                    .value(Key.DATABASE_PURCHASE_VS_REDIS, Ratios.medianRatio(inOne, inTwo));
        }
    }
}
