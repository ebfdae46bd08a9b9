package io.reactivelock.testservers;

import static io.reactivelock.testkit.LockBackendContract.newName;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockException;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/** Locked calls for distinct names. They arrive at a fixed rate, however slowly the store answers. */
final class LockLoad implements AutoCloseable {
    static final Duration LONGER_THAN_ALL_TIMEOUTS = Duration.ofSeconds(16);

    private static final Duration LEASE_TIME = Duration.ofSeconds(15);
    private static final Duration WAIT_TIME = Duration.ofSeconds(10);
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int CALLERS = 16;

    /** The rate is steady if nine of ten calls succeed that arrive during this time. */
    private static final Duration WINDOW = Duration.ofSeconds(6);

    private static final Duration BETWEEN_WINDOWS = Duration.ofSeconds(2);

    private final LockClient locks;
    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private final Disposable.Swap arrivals = Disposables.swap();

    private record Call(long arrival, Mono<Boolean> succeeded) {}

    LockLoad(LockClient locks) {
        this.locks = locks;
    }

    /** Opens the connections, and loads the classes. */
    void connect() {
        locks.connect()
                .retryWhen(Retry.fixedDelay(Integer.MAX_VALUE, Duration.ofMillis(100))
                        .filter(e -> e instanceof LockBackendException f && f.isTransient()))
                .block(PATIENCE);
        runCallers(1);
    }

    /** Returns the calls per second that succeed if each caller starts its next call at once. */
    double measureCapacity() {
        runCallers(1); // slower replies can need more connections
        long start = now();
        return runCallers(2) * 1e9 / (double) (now() - start);
    }

    private long runCallers(int rounds) {
        return Objects.requireNonNull(Flux.range(0, rounds * CALLERS)
                .flatMap(i -> call(PATIENCE), CALLERS)
                .filter(succeeded -> succeeded)
                .count()
                .block(PATIENCE));
    }

    private Mono<Boolean> call(Duration waitTime) {
        LockRequest request = LockRequest.of(newName()).leaseTime(LEASE_TIME).waitTime(waitTime);
        return locks.withLock(request, lease -> Mono.just(true)).onErrorReturn(LockException.class, false);
    }

    void start(double callsPerSecond) {
        arrivals.update(Schedulers.parallel()
                .schedulePeriodically(this::arrive, 0, (long) (1e9 / callsPerSecond), TimeUnit.NANOSECONDS));
    }

    private void arrive() {
        calls.add(new Call(now(), Mono.fromFuture(call(WAIT_TIME).toFuture(), true)));
    }

    int arrived() {
        return calls.size();
    }

    void runFor(Duration time) {
        Mono.delay(time).block(PATIENCE);
    }

    /** Returns the time from now to the start of a steady rate, or empty if none starts within the limit. */
    Optional<Duration> awaitSteadyRate(Duration limit) {
        long start = now();
        for (Duration after = Duration.ZERO; after.compareTo(limit) <= 0; after = after.plus(BETWEEN_WINDOWS)) {
            if (isSteady(start + after.toNanos())) {
                return Optional.of(after);
            }
        }
        return Optional.empty();
    }

    private boolean isSteady(long from) {
        long until = from + WINDOW.toNanos();
        runFor(Duration.ofNanos(Math.max(0, until - now())));
        List<Call> arrived = calls.stream()
                .filter(call -> call.arrival() - from >= 0 && call.arrival() - until < 0)
                .toList();
        long succeeded = Objects.requireNonNull(Flux.fromIterable(arrived)
                .concatMap(Call::succeeded)
                .filter(success -> success)
                .count()
                .block(PATIENCE));
        return succeeded > 0 && succeeded * 10 >= arrived.size() * 9L;
    }

    void stop() {
        arrivals.dispose();
    }

    private static long now() {
        return System.nanoTime();
    }

    @Override
    public void close() {
        stop();
        locks.close().block(PATIENCE);
    }
}
