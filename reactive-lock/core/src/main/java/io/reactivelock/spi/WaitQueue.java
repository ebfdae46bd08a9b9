package io.reactivelock.spi;

import io.reactivelock.Holder;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * An optional capability of a {@link LockBackend}: a queue of waiters on the server. A release grants the lock to the
 * next waiter in the same step, so waiters need not poll. See {@link LockBackend#waitQueue()}. The rules of
 * {@code LockBackend} apply here too.
 *
 * <p>The client also repeats its attempts periodically, so a lost signal only costs time.
 */
public interface WaitQueue {
    /**
     * Makes an attempt like {@link LockBackend#tryAcquire}, and queues the holder in the same step if the lock is held
     * or other waiters are ahead. A holder that is already queued keeps its place. A free lock with waiters is granted
     * to the first waiter.
     *
     * @param command the lock name, the holder and the lease time; a later hand-off uses the holder's most recent
     *     command
     * @param checkInterval how soon the first waiter in the queue tries again; the result gives the delay for this
     *     waiter
     * @return granted, queued, or busy if the backend keeps the order in another way; never empty
     */
    Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval);

    /**
     * Undoes all past and pending effects of {@link #enqueue} for this holder: its place in the queue, a grant, or a
     * hand-off in progress. A granted lock goes to the next waiter. The call is idempotent.
     *
     * @param name the lock name
     * @param holder the holder
     * @return a {@code Mono} that completes when the holder has left
     */
    Mono<Void> leave(String name, Holder holder);

    /**
     * Returns a heartbeat that covers all waiters of this client, so that each waiter can stay silent for much longer.
     * While it has waiters, the client sends two heartbeats within its longest back-off, and at least one per second.
     *
     * <p>The backend answers through {@link #signals} with a {@link WaitSignal.Heartbeat}, or with a
     * {@link WaitSignal.Recheck} if it may have dropped this client's waiters. If neither arrives, every waiter tries
     * again. On a heartbeat, the backend also hands off locks that became free without a release, for example because a
     * waiter died before it claimed the lock.
     *
     * @return a {@code Mono} that sends one heartbeat per subscription and completes with the reply, or empty if each
     *     waiter must check for itself. The result never changes
     */
    default Optional<Mono<Void>> heartbeat() {
        return Optional.empty();
    }

    /**
     * Emits the signals for all waiters of this backend instance, over a single subscription to the server. The client
     * subscribes when it has its first waiter, and stays subscribed until it is closed.
     *
     * @return the signals; never completes. The client subscribes again after an error
     */
    Flux<WaitSignal> signals();
}
