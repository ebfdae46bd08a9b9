package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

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
        Contender lock = new Contender(this);
        long sent = time().nanos();
        Granted first = inAProcess(lock, holder -> holder.takeFor(leaseTime()));

        AttemptResult result;
        Duration pause = leaseTime();
        do {
            assertThat(Duration.ofNanos(time().nanos() - sent))
                    .as("the time for which each process has silently skipped the expired lock")
                    .isLessThan(Duration.ofMinutes(2));
            time().await(Mono.delay(pause, time().scheduler()));
            pause = Duration.ofSeconds(4);
            result = inAProcess(lock, Contender::attempt);
        } while (result instanceof Busy && !hasWarnedAbout(lock.name()));

        if (result instanceof Granted second) {
            assertThat(second.token()).isGreaterThan(first.token());
            inAProcess(lock, Contender::assertBusy); // within the next lease
        }
    }

    private <T> T inAProcess(Contender lock, Function<Contender, T> attempt) {
        LockBackend backend = another();
        try {
            return attempt.apply(lock.rival().on(backend));
        } finally {
            time().await(backend.close().thenReturn(true));
        }
    }
}
