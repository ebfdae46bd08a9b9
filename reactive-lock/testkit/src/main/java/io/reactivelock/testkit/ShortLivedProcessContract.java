package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/**
 * An additional {@link LockBackendContract} test for processes that try a lock once and exit, as those of cron do. Each
 * such process is {@link #another()} backend, which knows nothing of the earlier ones.
 */
public interface ShortLivedProcessContract extends LockBackendContract {
    /**
     * Returns whether a backend has warned that this lock may have expired. Override this method only for a store that
     * cannot prove an expiry within one attempt. Defaults to false.
     *
     * @param lockName the lock name
     */
    default boolean hasWarnedAbout(String lockName) {
        return false;
    }

    @Test
    @DisplayName("H20: a process that tries once takes an expired lock, or warns; it takes no lock before its end")
    default void servesAProcessThatTriesOnce() {
        String name = newName();
        AcquireCommand kept = new AcquireCommand(name, newHolder(), leaseTime(), 0, 1);
        long sent = time().nanos();
        Granted first = (Granted) inAProcess(backend -> ShortLeases.attempt(backend, kept, time()));

        AttemptResult result;
        Duration pause = leaseTime();
        do {
            assertThat(Duration.ofNanos(time().nanos() - sent))
                    .as("the time for which each process has silently skipped the expired lock")
                    .isLessThan(Duration.ofMinutes(2));
            time().await(Mono.delay(pause, time().scheduler()));
            pause = Duration.ofSeconds(4);
            result = tryOnce(name);
        } while (result instanceof Busy && !hasWarnedAbout(name));

        if (result instanceof Granted second) {
            assertThat(second.token()).isGreaterThan(first.token());
            assertThat(tryOnce(name)).as("a try within the next lease").isInstanceOf(Busy.class);
        }
    }

    private AttemptResult tryOnce(String name) {
        return inAProcess(backend -> backend.tryAcquire(new AcquireCommand(name, newHolder(), longLeaseTime(), 0, 1)));
    }

    private AttemptResult inAProcess(Function<LockBackend, Mono<AttemptResult>> attempt) {
        LockBackend backend = another();
        try {
            return time().await(attempt.apply(backend));
        } finally {
            time().await(backend.close().thenReturn(true));
        }
    }
}
