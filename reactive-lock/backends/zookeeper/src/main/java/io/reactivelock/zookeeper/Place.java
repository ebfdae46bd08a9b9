package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.zookeeper.VacantContainers.LoneNode;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A holder's place in the queue of a lock. It exists from the first request for a node until the node is gone.
 *
 * <pre>
 * ASKING  --queued-->  WAITING   other nodes are ahead
 * either  --hold---->  HELD      the lock was granted
 * any     --remove-->  LEAVING   the node is being deleted, after a release or an expiry
 * any     --end----->  GONE      the node is gone
 * </pre>
 *
 * <p>A session keeps its nodes while its client lives. Each place therefore has its own deadline, at which the client
 * removes it. A renewal extends the deadline of a lease, and a check extends the deadline of a waiter.
 */
final class Place {
    private enum State {
        ASKING,
        WAITING,
        HELD,
        LEAVING,
        GONE
    }

    /** The session that owns the node. */
    private enum Keeper {
        LOCKS,
        UNKNOWN,
        WAITERS
    }

    /** The minimum time that a place is kept while it waits for a reply. */
    private static final Duration ANSWER_TIME = Duration.ofSeconds(10);

    private final String lockName;
    private final String container;
    private final Holder holder;

    /** Deletes the node, and retries until the server confirms. All subscribers share one removal. */
    private final Mono<Boolean> removal;

    /** Guarded by this, like all fields below. */
    private State state = State.ASKING;

    private Keeper keeper = Keeper.LOCKS;
    private AcquireCommand command;
    private long until;
    private boolean tried;
    private @Nullable Mono<LockQueue> entry;
    private @Nullable LockNode node;
    private @Nullable String path;
    private @Nullable LoneNode lone;
    private long transaction;
    private long writtenAt;
    private long token;

    /** When the holder was last told that it has to wait. */
    private long queuedAt;

    /** True if the deadline passed before the place was removed. */
    private boolean expired;

    /** True if the place was held at the last call of {@link #isHeldForLonger}. */
    private boolean seenHeld;

    private boolean watched;

    Place(AcquireCommand command, Function<Place, Mono<Boolean>> removal) {
        this.lockName = command.name();
        this.container = LockQueue.container(lockName);
        this.holder = command.holder();
        this.command = command;
        // Wait for the pending create. An earlier search could miss the node and leave it behind.
        this.removal = Mono.defer(() ->
                        node() != null ? removal.apply(this) : entryEnded().then(Mono.defer(() -> removal.apply(this))))
                .cache();
    }

    private synchronized Mono<Void> entryEnded() {
        return entry == null ? Mono.empty() : entry.onErrorComplete().then();
    }

    String lockName() {
        return lockName;
    }

    /** Returns the path of the lock's container. */
    String container() {
        return container;
    }

    Holder holder() {
        return holder;
    }

    synchronized AcquireCommand command() {
        return command;
    }

    synchronized @Nullable LockNode node() {
        return node;
    }

    /** Returns the path of the node. The place must have a node. */
    synchronized String path() {
        return Objects.requireNonNull(path);
    }

    /** Returns the node if it was alone in its container when it entered, or null. */
    synchronized @Nullable LoneNode lone() {
        return lone;
    }

    /** Returns the ID of the transaction that created the node. */
    synchronized long transaction() {
        return transaction;
    }

    /** Returns the send time of the last write that confirmed the node. */
    synchronized long writtenAt() {
        return writtenAt;
    }

    /** Returns the fencing token, or 0 before the grant. */
    synchronized long token() {
        return token;
    }

    /**
     * Records a first or repeated request, and extends the deadline.
     *
     * @return false if the place is leaving or gone
     */
    synchronized boolean ask(AcquireCommand newest, long now) {
        if (isLeaving()) {
            return false;
        }
        command = newest;
        keep(now, newest.leaseTime().compareTo(ANSWER_TIME) < 0 ? ANSWER_TIME : newest.leaseTime());
        return true;
    }

    /**
     * Creates the node. Concurrent callers share one attempt, and a call after a failure starts a new attempt.
     *
     * @param enter receives true for a retry, when a request that lost its reply may have created a node
     */
    synchronized Mono<LockQueue> entry(Function<Boolean, Mono<LockQueue>> enter) {
        if (isLeaving()) {
            return Mono.error(() -> new LockBackendException(
                    lockName, Kind.TRANSIENT, "the attempt was cancelled or has expired", null));
        }
        if (entry == null) {
            entry = enter.apply(tried).doOnError(error -> failedToEnter()).cache();
            tried = true;
        }
        return entry;
    }

    private synchronized void failedToEnter() {
        entry = null;
    }

    /** Records the created node. */
    synchronized void enter(LockNode entered, Requests.Created created, long sentAt) {
        node = entered;
        path = created.path();
        transaction = created.transaction();
        writtenAt = sentAt;
    }

    synchronized void enteredAlone(LoneNode entered) {
        lone = entered;
    }

    /** Records that a write sent at this time has confirmed the node. */
    synchronized void confirm(long sentAt) {
        writtenAt = Math.max(writtenAt, sentAt);
    }

    /** Records that a request to move the node to the waiters' session is about to be sent. */
    synchronized void movesToWaiters() {
        keeper = Keeper.UNKNOWN;
    }

    synchronized void movedToWaiters() {
        if (keeper == Keeper.UNKNOWN) {
            keeper = Keeper.WAITERS;
        }
    }

    /** Records that the locks' session owns the node, and that no earlier request can change that. */
    synchronized void staysWithLocks() {
        keeper = Keeper.LOCKS;
    }

    synchronized boolean isKeptAsWaiter() {
        return keeper == Keeper.WAITERS;
    }

    /** Returns whether the waiters' session may own the node. */
    synchronized boolean mayEndWithWaiters() {
        return keeper != Keeper.LOCKS;
    }

    /** Marks the place as waiting, and keeps it until its next check is overdue. */
    synchronized void queue(long now, Duration silence) {
        if (!isLeaving()) {
            state = State.WAITING;
            queuedAt = now;
            keep(now, silence);
        }
    }

    synchronized long queuedAt() {
        return queuedAt;
    }

    /**
     * Marks the place as holding the lock.
     *
     * @return false if the place is leaving or gone
     */
    synchronized boolean hold(long withToken, Duration leaseTime, long now) {
        if (isLeaving()) {
            return false;
        }
        state = State.HELD;
        token = withToken;
        keep(now, leaseTime);
        return true;
    }

    synchronized boolean isHeld() {
        return state == State.HELD;
    }

    synchronized boolean isWaiting() {
        return state == State.WAITING;
    }

    /** Returns whether the node is being deleted or is gone. */
    synchronized boolean isLeaving() {
        return state == State.LEAVING || state == State.GONE;
    }

    /**
     * Restarts the lease time.
     *
     * @return false if the place holds no lease
     */
    synchronized boolean renew(Duration leaseTime, long now) {
        if (state != State.HELD) {
            return false;
        }
        keep(now, leaseTime);
        return true;
    }

    private void keep(long now, Duration time) {
        until = now + time.toNanos();
    }

    /** Returns the time until the deadline. */
    synchronized Duration left(long now) {
        return Duration.ofNanos(until - now);
    }

    /** Returns whether the deadline has passed and the removal has not begun. If so, marks the place as expired. */
    synchronized boolean isOver(long now) {
        if (isLeaving() || now - until < 0) {
            return false;
        }
        expired = true;
        return true;
    }

    /** Returns true once: the first time that two consecutive calls find the place held. */
    synchronized boolean isHeldForLonger() {
        boolean longer = state == State.HELD && seenHeld && !watched;
        seenHeld = state == State.HELD;
        watched |= longer;
        return longer;
    }

    synchronized boolean hasExpired() {
        return expired;
    }

    /** Deletes the node, and emits whether it existed and had time left. Cancelling does not stop the removal. */
    Mono<Boolean> remove() {
        return Mono.defer(() -> {
            synchronized (this) {
                if (!isLeaving()) {
                    state = State.LEAVING;
                }
            }
            return removal;
        });
    }

    /**
     * Records that the node is gone.
     *
     * @return whether a lease was lost, that is, ended without a removal by this client
     */
    synchronized boolean end() {
        boolean lost = state == State.HELD;
        state = State.GONE;
        return lost;
    }
}
