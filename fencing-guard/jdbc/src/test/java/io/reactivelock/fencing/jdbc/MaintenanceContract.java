package io.reactivelock.fencing.jdbc;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.polling;
import static io.reactivelock.fencing.r2dbc.Database.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Mono;

/** A raise and a cleaning of many fences, while other sessions use some of them. */
abstract class MaintenanceContract {
    /** More than two batches on each database. */
    private static final int FENCES = 2_100;

    /** A raise to tomorrow, for a store whose tokens follow the clock. */
    private static final long TOMORROW = (System.currentTimeMillis() + 86_400_000) * 1000;

    @AutoClose
    final FenceTable table;

    MaintenanceContract(FenceTable table) {
        this.table = table;
    }

    @Test
    void aRaiseWaitsForAFenceInUseLastAndKeepsNoOtherLocked() throws Exception { // E12
        table.fill(FENCES);
        try (Connection writer = table.lock("n:1500")) {
            Future<List<String>> raise = start(() -> table.execute(table.limitLockWaits(120), table.raise(1000)));
            await(() -> raise.isDone() || table.countBelow(1000) == 1);

            advance("n:1499", 1001);
            advance("n:1501", 1001);
            advance("new", 1001);
            assertThat(raise).isNotDone();
            writer.commit();

            assertThat(raise.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isEmpty();
        }
        assertThat(table.countBelow(1000)).isZero();
        assertThatThrownBy(() -> advance("n:1500", 1000)).isInstanceOf(StaleTokenException.class);
        assertThatThrownBy(() -> advance("unknown", 1000)).isInstanceOf(StaleTokenException.class);
    }

    @Test
    void aRaiseThatFailsKeepsItsWorkAndCanBeRepeated() throws SQLException { // E12
        table.fill(100);
        try (Connection writer = table.lock("n:0")) {
            assertThatThrownBy(() -> table.execute(table.limitLockWaits(1), table.raise(1000)))
                    .hasMessageContaining("the raise is incomplete");
            assertThat(table.countBelow(1000)).isOne();
            writer.commit();
        }

        table.execute(table.raise(1000), table.raise(1000));

        assertThat(table.countBelow(1000)).isZero();
    }

    @Test
    void aRaiseWarnsBelowTheHighestFenceAndLeavesRoom() throws SQLException { // E12, E19
        advance("a", 2000);

        assertThat(table.execute(table.raise(1000)))
                .singleElement()
                .asString()
                .contains("the raise is below the highest fence, 2000");
        assertThatThrownBy(() -> table.execute(table.raise(1L << 62))).hasMessageContaining("must leave room");

        advance("a", 2001);
        advance("b", 1001);
    }

    @Test
    void aCleaningSkipsAFenceInUseAndLeavesAFloor() throws SQLException { // E19
        table.fill(FENCES);
        advance("young", 10);
        try (Connection writer = table.lock("n:1500")) {
            assertThat(table.number(table.clean())).isEqualTo(FENCES - 1);
            writer.commit();
        }

        assertThat(table.number(table.clean())).isOne();
        assertThat(table.number(table.clean())).isZero();
        assertThatThrownBy(() -> advance("n:7", FenceTable.TOKEN)).isInstanceOf(StaleTokenException.class);
        advance("n:7", FenceTable.TOKEN + 1);
    }

    @Test
    void theGuardDeletesOldFencesUnlessItIsInterrupted() throws Exception { // E19
        table.fill(100);
        advance("young", 10);

        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> table.guard.deleteOldFences(Duration.ofDays(30)))
                .isInstanceOf(InterruptedException.class);

        assertThat(table.guard.deleteOldFences(Duration.ofDays(30))).isEqualTo(100);
    }

    /** Takes a million fences with {@code -Dreactivelock.long=true}. It only prints the times. */
    @Test
    @Tag("nightly")
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void callsGoOnDuringARaiseAndACleaning() throws Exception { // E12, E19
        int fences = FenceTable.IS_MEASURED ? 1_000_000 : 10_000;
        LockClient locks = LockClient.create(InMemoryLockBackend.create());
        table.fill(fences);
        lockAndAdvance(locks, "first");

        List<RuntimeException> failed = new ArrayList<>(callsDuring(table.raise(TOMORROW), locks, fences));
        assertThat(table.countBelow(TOMORROW)).isZero();
        table.execute("UPDATE fencing_guard SET advanced_at = '2000-01-01' WHERE token = " + TOMORROW);
        lockAndAdvance(locks, "young");
        failed.addAll(callsDuring(table.clean(), locks, fences));

        assertThat(table.countBelow(TOMORROW + 1)).as("only the floor").isOne();
        assertThat(failed).isEmpty();
        locks.close().block(PATIENCE);
    }

    /** Locks old and new names in turns, 20 ms apart, and returns the failures. */
    private List<RuntimeException> callsDuring(String maintenance, LockClient locks, int fences) throws Exception {
        List<RuntimeException> failed = new ArrayList<>();
        long start = System.nanoTime();
        Future<Long> end = start(() -> {
            table.execute(maintenance);
            return System.nanoTime();
        });
        int calls = 0;
        long slowest = 0;
        for (; !end.isDone(); calls++) {
            long begun = System.nanoTime();
            try {
                lockAndAdvance(
                        locks,
                        calls % 2 == 0 ? "n:" + ThreadLocalRandom.current().nextInt(fences) : "new:" + begun);
            } catch (RuntimeException e) {
                failed.add(e);
            }
            slowest = Math.max(slowest, System.nanoTime() - begun);
            Mono.delay(Duration.ofMillis(20)).block(PATIENCE);
        }
        System.out.printf(
                Locale.ROOT,
                "%s, %,d fences: %s took %.1f s; %d of %d calls failed, the slowest took %d ms; load %.1f%n",
                getClass().getSimpleName(),
                fences,
                maintenance,
                (end.get() - start) / 1e9,
                failed.size(),
                calls,
                slowest / 1_000_000,
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        return failed;
    }

    private void lockAndAdvance(LockClient locks, String name) {
        table.guard
                .withLock(locks, LockRequest.of(name).leaseTime(PATIENCE).waitTime(PATIENCE), Mono::just)
                .block(PATIENCE);
    }

    private void advance(String resource, long token) {
        table.guard.advance(resource, token(token)).block(PATIENCE);
    }

    static <T> Future<T> start(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task, "operator").start();
        return task;
    }

    static void await(Callable<Boolean> condition) {
        polling().pollInterval(Duration.ofMillis(100)).until(condition);
    }
}
