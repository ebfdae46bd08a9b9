package io.reactivelock.testkit;

import io.reactivelock.Holder;
import io.reactivelock.memory.MemoryLockBackend;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * An in-memory lock server for tests of code that uses locks. To {@link MemoryLockBackend}, it adds a clock that the
 * test controls, and views for several clients. Thread-safe.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(InMemoryLockBackend.create());
 * }</pre>
 */
public final class InMemoryLockBackend extends MemoryLockBackend {
    private InMemoryLockBackend(Scheduler clock, @Nullable InMemoryLockBackend permits) {
        super(clock, permits);
    }

    /** Returns a new server whose clock is the JVM's monotonic clock. */
    public static InMemoryLockBackend create() {
        return create(Schedulers.parallel());
    }

    /**
     * Returns a new server with the given clock, such as a {@code VirtualTimeScheduler}.
     *
     * @param clock the server's clock; nothing is scheduled on it
     * @return the server
     */
    public static InMemoryLockBackend create(Scheduler clock) {
        return new InMemoryLockBackend(clock, new InMemoryLockBackend(clock, null));
    }

    /** Returns a view of this server without a wait queue, so that waiters must poll. */
    public LockBackend withoutQueue() {
        return new OpenBackend(this) {
            @Override
            public Optional<WaitQueue> waitQueue() {
                return Optional.empty();
            }
        };
    }

    /**
     * Returns a view of this server for a separate client, as another process would have. The server groups the waiters
     * of this view: if one misses a hand-off, as after a crash, all lose their places. Waiters of clients that use
     * {@code this} directly are not grouped.
     */
    public LockBackend anotherClient() {
        return new Client();
    }

    /** One client's view of this server, which can tell this client's waiters from other waiters. */
    private final class Client extends OpenBackend implements WaitQueue {
        Client() {
            super(InMemoryLockBackend.this);
        }

        @Override
        public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
            return InMemoryLockBackend.this.enqueue(command, checkInterval, this);
        }

        @Override
        public Mono<Void> leave(String name, Holder holder) {
            return InMemoryLockBackend.this.leave(name, holder);
        }

        @Override
        public Flux<WaitSignal> signals() {
            return InMemoryLockBackend.this.signals();
        }

        @Override
        public Optional<WaitQueue> waitQueue() {
            return Optional.of(this);
        }

        @Override
        public Optional<LockBackend> permits() {
            return super.permits().map(InMemoryLockBackend.class::cast).map(InMemoryLockBackend::anotherClient);
        }
    }
}
