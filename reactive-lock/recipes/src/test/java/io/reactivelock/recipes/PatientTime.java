package io.reactivelock.recipes;

import io.reactivelock.LockClientOptions;
import io.reactivelock.testkit.ContractTime;
import java.time.Duration;
import java.util.NoSuchElementException;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Real time, with timeouts that suit a busy machine. */
final class PatientTime implements ContractTime {
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @Override
    public Scheduler scheduler() {
        return Schedulers.parallel();
    }

    @Override
    public LockClientOptions options() {
        return LockClientOptions.defaults();
    }

    @Override
    public <T> T await(Mono<T> value) {
        T result = value.block(PATIENCE);
        if (result == null) {
            throw new NoSuchElementException("it completed empty");
        }
        return result;
    }
}
