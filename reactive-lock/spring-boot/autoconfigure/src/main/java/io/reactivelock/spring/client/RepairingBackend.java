package io.reactivelock.spring.client;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.spring.internal.databases.SqlSchema;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Creates the schema if an attempt to acquire misses it, and repeats that attempt, which has had no effect. */
final class RepairingBackend extends DelegatingLockBackend {
    private final Mono<Void> repair;

    RepairingBackend(LockBackend backend, Mono<Void> repair) {
        super(backend);
        this.repair = repair;
    }

    private Mono<AttemptResult> repairing(Mono<AttemptResult> attempt) {
        return attempt.onErrorResume(SqlSchema.LOCKS::isMissing, missing -> repair.then(attempt));
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return repairing(super.tryAcquire(command));
    }

    @Override
    public Optional<LockBackend> permits() {
        return super.permits().map(permits -> new RepairingBackend(permits, repair));
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return super.waitQueue().map(queue -> new WaitQueue() {
            @Override
            public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
                return repairing(queue.enqueue(command, checkInterval));
            }

            @Override
            public Mono<Void> leave(String name, Holder holder) {
                return queue.leave(name, holder);
            }

            @Override
            public Optional<Mono<Void>> heartbeat() {
                return queue.heartbeat();
            }

            @Override
            public Flux<WaitSignal> signals() {
                return queue.signals();
            }
        });
    }
}
