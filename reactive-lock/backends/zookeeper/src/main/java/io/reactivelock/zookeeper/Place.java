package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Texts;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.zookeeper.QueueRequests.OwnNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;

/**
 * A holder's place in the queue of a lock, from its first attempt until its node is gone.
 *
 * <pre>
 * state           | queue    | other facts             | decision after every event: the first row that fits
 * ----------------+----------+-------------------------+-------------------------------------------------------
 * any             | any      | a request is pending    | wait, so that no request overtakes another (A3)
 * GONE            | any      |                         | end this object
 * LEAVING         | any      |                         | delete the node (H9)
 * any             | any      | no attempt, not woken   | wait
 * ENTERING        | any      |                         | create the node
 * any             | outdated |                         | read the queue
 * any             | any      | the holder has 2 nodes  | delete the earlier node (A2)
 * any             | behind   | only single tries       | answer "busy"; leave if the place has never waited
 * ENTERED, MOVING | behind   |                         | move the node to the waiters' session (H16)
 * any             | behind   | no watch since the read | watch the predecessor
 * any             | behind   |                         | answer "queued"
 * any             | first    | no attempt              | signal a turn, which the waiter answers with an attempt
 * MOVING, WAITING | first    |                         | move the node to the locks' session (H16)
 * any             | first    | no write since attempt  | have a quorum confirm the node (H5)
 * any             | first    | the token may be raised | request the token
 * any             | first    |                         | answer "granted"
 * </pre>
 *
 * <p>Each event is one step under this object's monitor. The event changes the facts, and then {@link #decide} applies
 * the table. Requests, answers and signals are effects of the step, and run after the monitor is released. The reply to
 * a request is a new event. A waiter is <i>woken</i> by a change of its predecessor's node.
 *
 * <p>A session keeps its nodes while its client lives. Each place therefore has a deadline, at which it leaves. A
 * renewal extends the deadline of a lease, and an attempt extends the deadline of a waiter.
 */
final class Place {
    private enum State {
        /** No node is known, but a request that lost its reply may have created one. */
        ENTERING,
        ENTERED,
        /** Either session may own the node. */
        MOVING,
        WAITING,
        /** The node of a waiter is back in the locks' session. */
        CALLED,
        HELD,
        LEAVING,
        /** The node was deleted, or a reply or an event has shown that it is missing. */
        GONE
    }

    /** The minimum time that a place is kept while an attempt waits for replies. */
    private static final Duration ANSWER_TIME = Duration.ofSeconds(10);

    /** A waiter loses its place after this many missed checks. */
    private static final int MISSED_CHECKS = 3;

    /** A waiter this many places further back checks half as often as the first. */
    private static final int PLACES_PER_INTERVAL = 8;

    /** The time of an event, and its effects. */
    private record Step(long now, List<Runnable> effects) {}

    /** A caller that waits for its answer. A single try has no check interval. */
    private record Attempt(@Nullable Duration checkInterval, long askedAt, MonoSink<Mono<AttemptResult>> caller) {}

    /** A snapshot of a held place, with the send time of the last write that confirmed its node. */
    record Lease(OwnNode node, long confirmedAt, long deadline) {}

    private final Places places;
    private final QueueRequests requests;
    private final String lockName;
    final Holder holder;
    private final Sinks.One<Mono<Boolean>> ended = Sinks.one();

    // Guarded by this
    private final List<Attempt> attempts = new ArrayList<>(1);
    private State state = State.ENTERING;
    private AcquireCommand command;
    private long askedAt;
    private long deadline;
    private boolean requestPending;
    private boolean createSent;
    private @Nullable OwnNode node;
    private long confirmedAt;
    private long token;

    // The queue at its last read, and the watch on the predecessor
    private LockQueue queue = LockQueue.EMPTY;
    private boolean queueOutdated = true;
    private @Nullable String predecessor;
    private boolean moveSent;
    private boolean watchSent;
    private boolean woken;

    // The end
    private int ticksHeld;
    private boolean expired;
    private boolean keptUntilDeadline;
    private boolean forgotten;
    private @Nullable Mono<AttemptResult> lastAnswer;
    private Mono<Boolean> releaseResult = Mono.just(false);

    Place(Places places, AcquireCommand command) {
        this.places = places;
        this.command = command;
        requests = places.requests;
        lockName = command.name();
        holder = command.holder();
        deadline = places.expiry.now() + ANSWER_TIME.toNanos();
    }

    // Steps and decisions

    private void step(Consumer<Step> event) {
        Step step = new Step(places.expiry.now(), new ArrayList<>());
        synchronized (this) {
            event.accept(step);
            decide(step);
        }
        step.effects.forEach(Runnable::run);
    }

    private void decide(Step step) {
        OwnNode own = node;
        if (requestPending || !(isLeaving() || woken || !attempts.isEmpty())) {
            return;
        }
        if (state == State.GONE) {
            end(step);
        } else if (state == State.LEAVING) {
            deleteNode(step);
        } else if (own == null) {
            createNode(step);
        } else if (queueOutdated) {
            expectQueue();
            send(step, () -> requests.read(lockName), this::onQueue);
        } else if (queue.isDoubled(own.node())) {
            queueOutdated = true;
            send(step, () -> requests.deleteNodes(lockName, holder, own.node()::equals), (next, deleted) -> {});
        } else if (queue.position(own.node()) > 0) {
            decideBehind(step, own);
        } else {
            decideFirst(step, own);
        }
    }

    private void decideBehind(Step step, OwnNode own) {
        Mono<AttemptResult> busy = Mono.just(Places.BUSY);
        boolean waits = woken || attempts.stream().anyMatch(attempt -> attempt.checkInterval != null);
        if (!waits && state == State.ENTERED) {
            leave(busy);
            deleteNode(step);
        } else if (!waits) {
            answer(step, attempt -> busy);
        } else if (state == State.ENTERED || state == State.MOVING) {
            moveToWaiters(step, own);
        } else if (!watchSent) {
            watchPredecessor(step, queue.position(own.node()));
        } else {
            woken = false;
            answer(step, attempt -> attempt.checkInterval == null ? busy : queued(step, own, attempt.checkInterval));
        }
    }

    private void decideFirst(Step step, OwnNode own) {
        long sentAt = step.now;
        AcquireCommand newest = command;
        boolean raised = queue.raised();
        if (attempts.isEmpty()) {
            follow(null);
            signalTurnIfWoken(step);
        } else if (state == State.MOVING || state == State.WAITING) {
            send(step, () -> requests.moveToLocks(own), (next, moved) -> {
                advance(State.CALLED);
                confirm(sentAt);
            });
        } else if (confirmedAt - askedAt < 0) { // an isolated server answers reads with stale data
            send(step, () -> requests.confirm(List.of(own)), (next, exists) -> confirm(sentAt));
        } else if (token != 0) {
            grant(step, token);
        } else if (!raised && newest.tokenAbove() == 0) {
            grant(step, own.transaction());
        } else {
            send(step, () -> requests.tokens.assign(newest, own, raised), (next, assigned) -> token = assigned);
        }
    }

    /** Sends the place's one pending request, which must not complete empty. */
    private <T> void send(Step step, Supplier<Mono<T>> request, BiConsumer<Step, T> onReply) {
        send(step, request, onReply, this::onFailure);
    }

    private <T> void send(
            Step step, Supplier<Mono<T>> request, BiConsumer<Step, T> onReply, BiConsumer<Step, Throwable> onFailure) {
        requestPending = true;
        step.effects.add(() ->
                Mono.defer(request).subscribe(reply -> settle(onReply, reply), error -> settle(onFailure, error)));
    }

    private <T> void settle(BiConsumer<Step, T> event, T outcome) {
        step(step -> {
            requestPending = false;
            event.accept(step, outcome);
        });
    }

    private void onFailure(Step step, Throwable error) {
        queueOutdated = true;
        if (error instanceof NoNodeException missing && isAt(missing.getPath())) {
            lose(step);
            return;
        }
        LockBackendException failure = ZooKeeperErrors.of(lockName, error);
        signalTurnIfWoken(step);
        if (failure.isOutcomeUnknown() || isLeaving()) {
            answer(step, attempt -> Mono.error(failure));
        } else {
            leave(Mono.error(failure));
        }
    }

    private void answer(Step step, Function<Attempt, Mono<AttemptResult>> answers) {
        for (Attempt attempt : attempts) {
            Mono<AttemptResult> answer = answers.apply(attempt);
            step.effects.add(() -> attempt.caller.success(answer));
        }
        attempts.clear();
    }

    private void advance(State next) {
        if (!isLeaving()) {
            state = next;
        }
    }

    private boolean isLeaving() {
        return state == State.LEAVING || state == State.GONE;
    }

    private boolean isAt(@Nullable String path) {
        return node != null && node.path().equals(path);
    }

    // Entering the queue

    /** Makes an attempt. If this place is leaving, the holder's next place makes it. */
    Mono<AttemptResult> ask(AcquireCommand newest, @Nullable Duration checkInterval) {
        long keptNanos = Math.max(newest.leaseTime().toNanos(), ANSWER_TIME.toNanos());
        Mono<Mono<AttemptResult>> answer = Mono.create(caller -> {
            Attempt attempt = new Attempt(checkInterval, places.expiry.now(), caller);
            step(step -> {
                if (isLeaving()) {
                    step.effects.add(() -> caller.success(ended.asMono().then(places.ask(newest, checkInterval))));
                    return;
                }
                attempts.add(attempt);
                command = newest;
                askedAt = attempt.askedAt;
                // The first waiter needs no read: no node can overtake it, and its move proves that it still exists.
                queueOutdated |= state != State.WAITING || node == null || queue.position(node.node()) != 0;
                deadline = step.now + keptNanos;
            });
            caller.onCancel(() -> step(step -> attempts.remove(attempt)));
        });
        return answer.flatMap(Function.identity());
    }

    private void createNode(Step step) {
        boolean again = createSent;
        createSent = true;
        confirmedAt = step.now; // counts only once the node exists
        expectQueue();
        send(step, () -> requests.enter(lockName, holder, again), (next, entry) -> {
            node = entry.node();
            advance(State.ENTERED);
            LockQueue read = entry.queue();
            if (read == null) {
                queueOutdated = true;
            } else {
                onQueue(next, read);
            }
        });
    }

    /** Starts a read. An event before its reply outdates the queue again. */
    private void expectQueue() {
        queueOutdated = false;
        moveSent = false;
        watchSent = false;
    }

    private void onQueue(Step step, LockQueue read) {
        queue = read;
        // The servers have replied, so the timeout is negotiated, unless the session has just expired. (A10)
        Duration longest = places.expiry.longestLease();
        if (!attempts.isEmpty() && !longest.isZero() && command.leaseTime().compareTo(longest) > 0) {
            leave(error(
                    Kind.PERMANENT,
                    "leaseTime must be at most " + Texts.duration(longest)
                            + " (three quarters of the negotiated session timeout)," + " but was "
                            + Texts.duration(command.leaseTime())));
        } else if (node != null && read.position(node.node()) < 0) {
            lose(step);
        }
    }

    // Waiting

    /**
     * Sends one move per read. A move is no pending request, so that a stalled waiters' session delays neither a later
     * attempt nor a deletion. A late move fails at the server.
     */
    private void moveToWaiters(Step step, OwnNode own) {
        if (!moveSent) {
            moveSent = true;
            state = State.MOVING;
            step.effects.add(() -> requests.moveToWaiters(own).subscribe(moved -> onMoved(null), this::onMoved));
        }
    }

    private void onMoved(@Nullable Throwable error) {
        step(step -> {
            if (state == State.MOVING && error == null) {
                state = State.WAITING;
            } else if (state == State.MOVING && error != null) {
                onFailure(step, error);
            }
        });
    }

    private void watchPredecessor(Step step, int position) {
        String path = queue.nodes().get(position - 1).path(lockName);
        follow(path);
        watchSent = true;
        send(step, () -> requests.watch(path), (next, exists) -> queueOutdated |= !exists);
    }

    private void follow(@Nullable String path) {
        places.replacePredecessor(this, predecessor, path);
        predecessor = path;
    }

    private Mono<AttemptResult> queued(Step step, OwnNode own, Duration checkInterval) {
        Duration extra = checkInterval.multipliedBy(queue.position(own.node()) - 1L);
        Duration checkAfter = checkInterval.plus(extra.dividedBy(PLACES_PER_INTERVAL));
        deadline = step.now + checkAfter.multipliedBy(MISSED_CHECKS).toNanos();
        return Mono.just(new AttemptResult.Queued(null, checkAfter, Duration.ofNanos(step.now)));
    }

    /** Wakes the waiter: it either has its turn now, or must follow another node. */
    void onPredecessorChanged(String path) {
        step(step -> {
            if (!path.equals(predecessor)) {
                return;
            }
            queueOutdated = true;
            follow(null);
            woken = true;
        });
    }

    void onWaitersExpired() {
        step(step -> {
            if (state == State.MOVING || state == State.WAITING) {
                leave(null);
            }
        });
    }

    private void signalTurnIfWoken(Step step) {
        if (woken) {
            woken = false;
            step.effects.add(() -> places.signals.emit(new WaitSignal.Turn(holder)));
        }
    }

    // Holding the lock

    private void grant(Step step, long granted) {
        Duration leaseTime = command.leaseTime();
        state = State.HELD;
        token = granted;
        woken = false;
        follow(null);
        deadline = step.now + leaseTime.toNanos();
        answer(step, attempt -> Mono.just(granted(leaseTime, attempt.askedAt)));
    }

    private AttemptResult.Granted granted(Duration leaseTime, long from) {
        Duration kept = places.expiry.kept(leaseTime, from, confirmedAt);
        return new AttemptResult.Granted(token, 1, queue.nodes().size() > 1, kept);
    }

    private void confirm(long sentAt) {
        if (sentAt - confirmedAt > 0) {
            confirmedAt = sentAt;
        }
    }

    void renew(Duration leaseTime) {
        step(step -> deadline = state == State.HELD ? step.now + leaseTime.toNanos() : deadline);
    }

    void onRenewalConfirmed(long sentAt) {
        step(step -> confirm(sentAt));
    }

    /** Returns whether the node still existed when this place deleted it at its deadline. */
    synchronized boolean wasKeptUntilDeadline() {
        return keptUntilDeadline;
    }

    synchronized @Nullable Lease lease() {
        return state == State.HELD && node != null ? new Lease(node, confirmedAt, deadline) : null;
    }

    /** Leaves at the deadline. Watches a lease only from its second tick on, because most locks are released sooner. */
    void onTick() {
        step(step -> {
            if (!isLeaving() && step.now - deadline >= 0) {
                expired = true;
                leave(null);
            } else if (state == State.HELD && node != null && ticksHeld < 2 && ++ticksHeld == 2) {
                watchOwnNode(step, node.path());
            }
        });
    }

    /** Reports a loss at once. If this request fails, the next renewal reports the loss. */
    private void watchOwnNode(Step step, String path) {
        step.effects.add(() -> requests.watch(path)
                .onErrorComplete()
                .filter(exists -> !exists)
                .subscribe(missing -> onNodeChanged(path, true)));
    }

    // The end of a place

    void onNodeChanged(String path, boolean deleted) {
        step(step -> {
            if (isAt(path) && deleted) {
                lose(step);
            } else if (isAt(path)) {
                watchOwnNode(step, path); // a revocation looks like a change (O3)
            }
        });
    }

    void onSessionEnded() {
        step(this::lose);
    }

    /** Records that the node is gone although this client did not delete it. */
    private void lose(Step step) {
        if (state == State.HELD) {
            step.effects.add(() -> places.losses.emit(holder));
        }
        signalTurnIfWoken(step);
        if (!isLeaving()) {
            leave(error(Kind.TRANSIENT, "the holder's node was deleted, so it lost its place; try again"));
            state = State.GONE;
        }
    }

    /**
     * Deletes the node, and emits whether it existed and had time left. Cancelling does not stop the deletion.
     *
     * @param evenIfWaiting false for a release, which leaves a waiter in its place
     */
    Mono<Boolean> remove(boolean evenIfWaiting) {
        Mono<Mono<Boolean>> result = Mono.create(caller -> step(step -> {
            if (!evenIfWaiting && (state == State.WAITING || state == State.CALLED)) {
                step.effects.add(() -> caller.success(Mono.just(false)));
            } else {
                leave(null);
                step.effects.add(() -> caller.success(ended.asMono().flatMap(Function.identity())));
            }
        }));
        return result.flatMap(Function.identity());
    }

    /** Starts to leave. Waiting attempts get their answer when the node is gone, so that they leave nothing behind. */
    private void leave(@Nullable Mono<AttemptResult> answer) {
        if (!isLeaving()) {
            state = State.LEAVING;
            lastAnswer = answer;
            woken = false;
            follow(null);
        }
    }

    private void deleteNode(Step step) {
        OwnNode own = node;
        send(
                step,
                () -> own == null ? requests.deleteNodes(lockName, holder, any -> false) : requests.delete(own),
                (next, existed) -> {
                    state = State.GONE;
                    keptUntilDeadline = existed && expired;
                    releaseResult = Mono.just(existed && !expired);
                    if (existed && !expired) {
                        places.released.add(holder);
                    }
                },
                (next, error) -> {
                    state = State.GONE;
                    releaseResult = Mono.error(error);
                });
    }

    private void end(Step step) {
        if (forgotten) {
            return;
        }
        forgotten = true;
        places.forget(holder, this);
        OwnNode own = node;
        Mono<Boolean> result = releaseResult;
        Mono<AttemptResult> last = lastAnswer;
        if (own != null) {
            step.effects.add(() -> requests.onGone(own));
        }
        answer(step, attempt -> last != null ? last : error(Kind.UNKNOWN, "the attempt was cancelled or has expired"));
        step.effects.add(() -> ended.emitValue(result, Sinks.EmitFailureHandler.FAIL_FAST));
    }

    private Mono<AttemptResult> error(Kind kind, String message) {
        return Mono.error(() -> new LockBackendException(lockName, kind, message, null));
    }
}
