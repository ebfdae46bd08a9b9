package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockOperation.RELEASE;
import static io.reactivelock.testkit.LockOperation.RENEW;
import static io.reactivelock.testkit.LockOperation.TRY_ACQUIRE;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A backend wrapper that simulates a network with scripted faults. A request cannot be recalled: cancelling drops the
 * reply, but the request still reaches the server.
 *
 * <pre>{@code
 * FaultyLockBackend network = FaultyLockBackend.around(InMemoryLockBackend.create(), Schedulers.parallel());
 * network.next(LockOperation.TRY_ACQUIRE, LockFault.loseReply());
 * network.always(LockOperation.RENEW, LockFault.delayReply(Duration.ofSeconds(3)));
 * }</pre>
 *
 * <p>Thread-safe. Scripted faults are consumed in call order.
 */
public final class FaultyLockBackend extends DelegatingLockBackend {
    private final FaultyNetwork network;
    private final Optional<WaitQueue> queue;
    private final Optional<LockBackend> permits;

    private FaultyLockBackend(LockBackend backend, FaultyNetwork network) {
        super(backend);
        this.network = network;
        queue = backend.waitQueue().map(it -> new FaultyWaitQueue(it, network));
        permits = backend.permits().map(it -> new FaultyLockBackend(it, network));
    }

    /**
     * Wraps a backend in a simulated network.
     *
     * @param backend the backend
     * @param network the scheduler that runs delayed requests, replies and signals
     * @return the wrapped backend; faults also apply to its queue and its permits, if it has them
     */
    public static FaultyLockBackend around(LockBackend backend, Scheduler network) {
        return new FaultyLockBackend(backend, new FaultyNetwork(network));
    }

    /**
     * Scripts faults for one call: the next call of the operation that has no script yet.
     *
     * @param operation the operation
     * @param faults the faults of the call, starting nearest to the server; none lets the call pass unchanged
     */
    public void next(LockOperation operation, LockFault... faults) {
        network.next(operation, List.of(faults));
    }

    /**
     * Scripts faults for all calls of an operation until {@link #heal()}. Scripts from {@link #next} take precedence.
     *
     * @param operation the operation
     * @param faults the faults of each call, starting nearest to the server
     */
    public void always(LockOperation operation, LockFault... faults) {
        network.always(operation, List.of(faults));
    }

    /** Removes all scripted faults. Calls in flight stay delayed or lost. */
    public void heal() {
        network.heal();
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return queue;
    }

    @Override
    public Optional<LockBackend> permits() {
        return permits;
    }

    /**
     * Delays all further signals to waiters, until {@link #heal()}.
     *
     * @param delay the delay of each signal
     */
    public void delaySignals(Duration delay) {
        network.signalDelay = delay;
    }

    /** Silently drops all signals to waiters, until {@link #heal()}. */
    public void loseSignals() {
        network.losesSignals = true;
    }

    /** Fails every subscription to the wait signals with an error of unknown outcome, as a lost connection does. */
    public void breakSignals() {
        network.breakSignals();
    }

    /** Returns how many calls of the operation were sent so far. */
    public long calls(LockOperation operation) {
        return network.calls.total(operation);
    }

    /**
     * Waits until a number of calls has been sent.
     *
     * @param operation the operation to count
     * @param total the number of {@link #calls} to wait for
     * @return completes when the number is reached; cancelling ends the wait
     */
    public Mono<Void> whenCalled(LockOperation operation, long total) {
        return network.calls.reaches(operation, total);
    }

    @Override
    public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        return network.send(TRY_ACQUIRE, command.name(), backend().tryAcquire(command), AttemptResult.class)
                .next();
    }

    @Override
    public Flux<RenewalResult> renew(List<Renewal> renewals) {
        return network.send(RENEW, renewals.get(0).name(), backend().renew(renewals), RenewalResult.class);
    }

    @Override
    public Mono<Boolean> release(String name, Holder holder) {
        return network.send(RELEASE, name, backend().release(name, holder), Boolean.class)
                .next();
    }
}
