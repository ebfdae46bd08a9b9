package io.reactivelock.upgrades.application;

import static io.reactivelock.upgrades.application.Scenario.PATIENCE;
import static io.reactivelock.upgrades.application.Scenario.await;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import reactor.core.publisher.Mono;

/**
 * Increments a counter that only the lock protects. The counter is a file in the working directory, with a line
 * {@code "value token"} for each update. All processes start each round together, so they contend for every update.
 */
public final class Counting {
    public static final int ROUNDS = 25;
    public static final String COUNTER = "counter";

    /** The variable with the number of processes. */
    public static final String PROCESSES = "COUNTING_PROCESSES";

    /** The variable that gives each process a lock of its own, if it is {@code true}. */
    public static final String SEPARATE_LOCKS = "COUNTING_SEPARATE_LOCKS";

    private Counting() {}

    static void run(LockBackend backend, Consumer<FencingToken> guardedWrite) throws IOException, InterruptedException {
        boolean separate = Boolean.parseBoolean(System.getenv(SEPARATE_LOCKS));
        LockClient locks = LockClient.create(backend);
        LockRequest request = LockRequest.of(separate ? UUID.randomUUID().toString() : Scenario.RESOURCE)
                .leaseTime(Duration.ofMinutes(1))
                .waitTime(PATIENCE);
        for (int round = 0; round < ROUNDS; round++) {
            awaitAllProcesses("start-" + round);
            Lease lease = await(locks.acquire(request));
            List<String> updates = Files.readAllLines(Path.of(COUNTER));
            long value = updates.isEmpty()
                    ? 0
                    : Long.parseLong(updates.get(updates.size() - 1).split(" ", -1)[0]);
            if (separate) {
                // The control must lose an update on a machine of any speed.
                awaitAllProcesses("read-" + round);
            }
            // Gives a second holder the time to read the same value.
            Thread.sleep(20);
            guardedWrite.accept(lease.token());
            Files.writeString(
                    Path.of(COUNTER), (value + 1) + " " + lease.token().value() + "\n", StandardOpenOption.APPEND);
            if (!await(lease.release())) {
                throw new IllegalStateException("The lease was lost in round " + round);
            }
        }
    }

    private static void awaitAllProcesses(String step) throws IOException {
        int processes = Integer.parseInt(System.getenv(PROCESSES));
        Path arrivals = Files.writeString(Path.of(step), ".", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        await(Mono.fromCallable(() -> Files.size(arrivals))
                .filter(arrived -> arrived == processes)
                .repeatWhenEmpty(attempts -> attempts.delayElements(Duration.ofMillis(10))));
    }
}
