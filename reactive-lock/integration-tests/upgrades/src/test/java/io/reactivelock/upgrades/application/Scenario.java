package io.reactivelock.upgrades.application;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/** The data that each release stores. Recorded states depend on these values, so add values and change none. */
public final class Scenario {
    public static final Duration PATIENCE = Duration.ofMinutes(2);
    public static final Duration DAY = Duration.ofDays(1);

    public static final Holder HOLDER = Holder.parse("a0a1a2a3a4a5a6a7a8a9aaabacadaeaf");
    public static final Holder RAISED_HOLDER = Holder.parse("b0b1b2b3b4b5b6b7b8b9babbbcbdbebf");
    public static final Holder RELEASED_HOLDER = Holder.parse("c0c1c2c3c4c5c6c7c8c9cacbcccdcecf");
    public static final Holder SINGLE_PERMIT_HOLDER = Holder.parse("d0d1d2d3d4d5d6d7d8d9dadbdcdddedf");

    /** Has characters that the stores encode. */
    public static final String HELD = "held:café/1.0 @a";

    public static final String RAISED = "raised";
    public static final String RELEASED = "released";
    public static final String SINGLE_PERMITS = "one-holder";
    public static final String SHARED_PERMITS = "two-holders";
    public static final String NOTE = "leader at café 7";

    /** Above every clock and revision, so a higher token can only come from the stored one. */
    public static final long TOKEN = 9_000_000_000_000_001L;

    public static final String RESOURCE = "stock";
    public static final FencingToken FENCE = new FencingToken(TOKEN, HOLDER);

    /** A resource whose fence row is deleted. Its token stays as the floor. */
    public static final String DELETED = "deleted";

    public static final FencingToken FLOOR = new FencingToken(500, HOLDER);

    /** The second name has more than 1,000 bytes, which the two formats of the guard tables store differently. */
    public static final List<String> OPERATIONS = List.of("payment-1", "€".repeat(334));

    private Scenario() {}

    public static <T> T await(Mono<T> call) {
        return call.block(PATIENCE);
    }

    static void writeLocks(LockBackend backend, Duration leaseTime) {
        acquire(backend, new AcquireCommand(HELD, HOLDER, leaseTime, 0, 1));
        acquire(backend, new AcquireCommand(RAISED, RAISED_HOLDER, leaseTime, TOKEN - 1, 1));
        acquire(backend, new AcquireCommand(RELEASED, RELEASED_HOLDER, leaseTime, TOKEN - 1, 1));
        await(backend.release(RELEASED, RELEASED_HOLDER));
        report("locks");
    }

    /** Returns the token, and fails if the lock is busy. */
    public static long acquire(LockBackend backend, AcquireCommand command) {
        AttemptResult result = await(backend.tryAcquire(command));
        if (result instanceof Granted granted) {
            return granted.token();
        }
        throw new AssertionError("Expected a grant of '" + command.name() + "', but got " + result);
    }

    /** Tells the recording test that the state has this part. */
    static void report(String part) {
        System.out.println("wrote " + part);
    }
}
