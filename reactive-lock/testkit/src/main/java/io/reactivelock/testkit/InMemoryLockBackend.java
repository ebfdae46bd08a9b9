package io.reactivelock.testkit;

import io.reactivelock.Holder;
import io.reactivelock.memory.MemoryLockBackend;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * An in-memory lock server for tests of code that uses locks. To {@link MemoryLockBackend}, it adds a clock that the
 * test controls, the counts of its calls, and views for several clients. Thread-safe.
 *
 * <pre>{@code
 * LockClient locks = LockClient.create(InMemoryLockBackend.create());
 * }</pre>
 */
public final class InMemoryLockBackend extends MemoryLockBackend {
    private final CallCounter calls = new CallCounter();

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
        return new InMemoryClient(this);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return counted(LockOperation.TRY_ACQUIRE, super.tryAcquire(command));
    }

    @Override
    protected Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval, @Nullable Object client) {
        return counted(LockOperation.ENQUEUE, super.enqueue(command, checkInterval, client));
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return counted(LockOperation.LEAVE, super.leave(name, holder));
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return super.renew(renewals).doOnSubscribe(_ -> calls.add(LockOperation.RENEW));
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return counted(LockOperation.RELEASE, super.release(name, holder));
    }

    private <T> Mono<T> counted(LockOperation operation, Mono<T> call) {
        return call.doOnTerminate(() -> calls.add(operation));
    }

    /** Returns how many calls of the operation the server has executed. */
    public long calls(LockOperation operation) {
        return calls.total(operation);
    }

    /**
     * Waits until the server has executed a number of calls.
     *
     * @param operation the operation to count
     * @param total the number of {@link #calls} to wait for
     * @return completes when the number is reached; cancelling ends the wait
     */
    public Mono<Void> whenCalled(LockOperation operation, long total) {
        return calls.reaches(operation, total);
    }
}
