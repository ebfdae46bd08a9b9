package io.reactivelock.jdbc;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Optional;
import javax.sql.DataSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The fence that the application's pool shares with the backend's sessions. A guard identifies that fence by the pool,
 * and the backend for PostgreSQL by its sessions. This class translates between both keys, so that a grant can advance
 * the fence in its own commit. (E2)
 */
record SharedFence(DataSource pool, SessionPool sessions) {
    /** Lets an attempt advance the fence if its Context has the pool as a key. */
    Mono<AttemptResult> advancing(Mono<AttemptResult> attempt) {
        return attempt.map(this::forGuard)
                .contextWrite(context -> context.hasKey(pool) ? context.put(sessions, pool) : context);
    }

    /** Returns a queue whose attempts can advance the fence. */
    WaitQueue advancing(WaitQueue queue) {
        return new AdvancingQueue(this, queue);
    }

    private AttemptResult forGuard(AttemptResult result) {
        return result instanceof Granted grant && grant.fence() != null
                ? new Granted(grant.token(), grant.tokens(), grant.contended(), grant.leaseTime(), pool)
                : result;
    }

    private record AdvancingQueue(SharedFence fence, WaitQueue queue) implements WaitQueue {
        @Override
        public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
            return fence.advancing(queue.enqueue(command, checkInterval));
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
    }
}
