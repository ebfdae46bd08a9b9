package io.reactivelock.speed.mysql;

import io.r2dbc.pool.ConnectionPool;
import io.reactivelock.speed.harness.LockNames;
import io.reactivelock.speed.subject.MeasuredLock;
import io.reactivelock.speed.subject.MeasuredLock.HeldLock;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counts the statements that a subject sends, on a server that no other client uses meanwhile. */
record Statements(Database database, String url) {
    private static final int OPERATIONS = 100;

    /** The first use of a name creates its row, so only the second use counts. */
    double perCycle(MySqlLock lock) {
        LockNames names = new LockNames(OPERATIONS);
        try (MeasuredLock client = lock.open(url)) {
            return perOperation(() -> Flux.range(0, OPERATIONS)
                    .concatMap(i -> client.cycle(names.of(i)))
                    .blockLast());
        }
    }

    double perWrite(MySqlWriteForm form) {
        ConnectionPool pool = Database.pool(url);
        try {
            MySqlWriteForm.Writes writes = form.open(pool);
            return perOperation(() -> writes.run(OPERATIONS, 1));
        } finally {
            pool.close().block();
        }
    }

    private double perOperation(Runnable operations) {
        operations.run();
        return (double) database.statementsOf(operations) / OPERATIONS;
    }

    /** Counts the statements of a holder and one waiter, after the waiter has settled down. */
    double perSecondOfWaiting(MySqlLock lock, Duration time) {
        String name = "awaited:" + lock;
        try (MeasuredLock holder = lock.open(url);
                MeasuredLock waiter = lock.open(url)) {
            HeldLock held = Objects.requireNonNull(holder.acquire(name).block());
            CompletableFuture<Void> waiting = waiter.cycle(name).toFuture();
            Mono.delay(time.dividedBy(4)).block();
            long statements = database.statementsOf(() -> Mono.delay(time).block());
            held.release().block();
            waiting.join();
            return statements * 1e9 / time.toNanos();
        }
    }
}
