package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The locks of one session. Each holder creates a node in the lock's container, and the first node holds the lock. Each
 * waiter watches its predecessor, so a release or an expired session wakes one waiter.
 */
final class LockSession {
    private static final AttemptResult BUSY = new AttemptResult.Busy(null);

    /** A waiter loses its place after this many missed checks. */
    private static final int MISSED_CHECKS = 3;

    /** A waiter this many places further back checks half as often as the first. */
    private static final int PLACES = 8;

    /** The time that a waiter has to claim a lock after a hand-off. */
    private static final Duration CLAIM_TIME = Duration.ofSeconds(5);

    /** Keeps a request well below the server's size limit, even with the longest lock names. */
    private static final int CONFIRMED_AT_ONCE = 500;

    private final Requests requests;
    private final SessionLife life;
    private final LockTokens tokens;
    private final Listeners<WaitSignal> signals;
    private final Listeners<Holder> losses;

    private final Places places;

    /** The waiter to wake when a node is deleted, by the path of that node. */
    private final Map<String, Follower> followers = new ConcurrentHashMap<>();

    /**
     * A place that waits behind another node.
     *
     * @param seen the queue at its last read; nodes created since then are behind the place
     */
    private record Follower(Place place, LockQueue seen) {
        /** Returns whether only the holder is ahead. */
        boolean isNext() {
            return seen.position(Objects.requireNonNull(place.node())) == 1;
        }

        /** Returns a copy that assumes a raised token, so that the waiter must request its own token. */
        Follower withRaisedToken() {
            return new Follower(place, new LockQueue(seen.nodes(), true));
        }
    }

    LockSession(
            Requests requests,
            SessionLife life,
            Sessions<WaitingSession> waiters,
            Listeners<WaitSignal> signals,
            Listeners<Holder> losses) {
        this.requests = requests;
        this.life = life;
        this.tokens = new LockTokens(requests);
        this.places = new Places(requests, life, waiters);
        this.signals = signals;
        this.losses = losses;
    }

    /** Produces the result for a place that is not first in the queue. */
    private interface Behind {
        Mono<AttemptResult> answer(Place place, LockQueue queue, LockNode previous);
    }

    Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        if (places.of(command.holder()) != null) {
            return ask(command, (place, queue, previous) -> Mono.just(BUSY));
        }
        return places.latestQueue(command.name()).flatMap(queue -> {
            LockNode first = queue.first();
            if (first == null) {
                return ask(command, (place, others, previous) -> place.remove().thenReturn(BUSY));
            }
            return first.holder().equals(command.holder())
                    // Another session keeps the lock for an unknown time, so no time is promised.
                    ? tokens.ofAnother(command, queue, first)
                            .map(token -> new AttemptResult.Granted(token, 1, false, Duration.ZERO))
                    : Mono.just(BUSY);
        });
    }

    Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return ask(command, (place, queue, previous) -> waitBehind(place, queue, previous, checkInterval));
    }

    private Mono<AttemptResult> ask(AcquireCommand command, Behind behind) {
        long askedAt = life.now();
        Place place = places.of(command, askedAt);
        return places.queueAround(place)
                .flatMap(queue -> answer(place, queue, askedAt, behind))
                .onErrorResume(error -> failed(place, ZooKeeperErrors.of(command.name(), error)));
    }

    /** Passes the error on, after removing the place unless the outcome is unknown. */
    private Mono<AttemptResult> failed(Place place, LockBackendException error) {
        return error.isOutcomeUnknown()
                ? Mono.error(error)
                : place.remove().onErrorComplete().then(Mono.error(error));
    }

    private Mono<AttemptResult> answer(Place place, LockQueue queue, long askedAt, Behind behind) {
        Duration asked = place.command().leaseTime();
        Duration longest = SessionLife.longestLease(requests.sessionTimeout());
        if (asked.compareTo(longest) > 0) {
            return Mono.error(new LockBackendException(
                    place.lockName(),
                    Kind.PERMANENT,
                    "leaseTime must be at most " + longest + " (three quarters of the negotiated session timeout),"
                            + " but was " + asked,
                    null));
        }
        LockNode node = place.node();
        if (node == null || !queue.nodes().contains(node)) {
            return gone(place);
        }
        if (queue.isDoubled(node)) {
            return places.removeNodes(place.lockName(), place.holder())
                    .then(Mono.defer(() -> places.queueAround(place)))
                    .flatMap(now -> answer(place, now, askedAt, behind));
        }
        LockNode previous = queue.previous(node);
        return previous == null ? grant(place, queue, askedAt) : behind.answer(place, queue, previous);
    }

    private Mono<AttemptResult> gone(Place place) {
        ended(place);
        return Mono.error(new LockBackendException(
                place.lockName(), Kind.TRANSIENT, "the holder's node was deleted, so it lost its place", null));
    }

    private Mono<AttemptResult> grant(Place place, LockQueue queue, long askedAt) {
        // An isolated server answers reads with stale data, so a write must confirm the node.
        Mono<Void> confirmed = place.mayEndWithWaiters()
                ? places.keepAsHolder(place)
                : place.writtenAt() - askedAt >= 0 ? Mono.empty() : confirm(List.of(place));
        return confirmed.then(Mono.defer(() -> tokens.of(place, queue))).map(token -> {
            if (!place.hold(token, place.command().leaseTime(), life.now())) {
                throw new LockBackendException(
                        place.lockName(), Kind.UNKNOWN, "the lease expired before it was granted", null);
            }
            return new AttemptResult.Granted(
                    token,
                    1,
                    queue.nodes().size() > 1,
                    kept(place, place.command().leaseTime(), askedAt));
        });
    }

    /** Returns how long the servers are certain to keep the node, from the request on and up to the lease time. */
    private Duration kept(Place place, Duration leaseTime, long askedAt) {
        long nanos = life.keptUntil(place.writtenAt(), requests.sessionTimeout()) - askedAt;
        return nanos < leaseTime.toNanos() ? Duration.ofNanos(Math.max(0, nanos)) : leaseTime;
    }

    private Mono<AttemptResult> waitBehind(Place place, LockQueue queue, LockNode previous, Duration checkInterval) {
        // Move the node first. Once the place follows its predecessor, a hand-off may move the node back.
        Mono<Boolean> following = places.keepAsWaiter(place).then(Mono.defer(() -> follow(place, queue, previous)));
        return following.flatMap(there -> {
            if (!there) {
                return enqueue(place.command(), checkInterval);
            }
            int others = queue.position(Objects.requireNonNull(place.node())) - 1;
            Duration checkAfter =
                    checkInterval.plus(checkInterval.multipliedBy(others).dividedBy(PLACES));
            long now = life.now();
            place.queue(now, checkAfter.multipliedBy(MISSED_CHECKS));
            return Mono.just(new AttemptResult.Queued(null, checkAfter, Duration.ofNanos(now)));
        });
    }

    /** Watches the predecessor of a place. Emits false if that node is already gone. Never completes empty. */
    @SuppressWarnings("ReferenceEquality") // a disconnection replaces the pending follower by an equal one
    private Mono<Boolean> follow(Place place, LockQueue queue, LockNode previous) {
        String path = place.container() + "/" + previous.name();
        // Until this read replies, an older watch can report a deletion after a mark that a disconnection has hidden.
        Follower pending = new Follower(place, queue).withRaisedToken();
        followers.put(path, pending);
        return Mono.fromFuture(requests.read(path, true), true)
                .map(there -> {
                    if (!there.isMarked()) {
                        followers.computeIfPresent(
                                path, (at, now) -> now == pending ? new Follower(place, queue) : now);
                    }
                    return true;
                })
                // If another watch on the node has reported the deletion, the place has been woken already.
                .onErrorResume(NoNodeException.class, gone -> Mono.just(!followers.remove(path, pending)));
    }

    /** Handles a change of the predecessor: the place gets its turn, or follows its current predecessor. */
    private Mono<WaitSignal> advance(Place place) {
        return places.queueAround(place).flatMap(queue -> {
            LockNode node = Objects.requireNonNull(place.node());
            if (place.isLeaving() || !queue.nodes().contains(node)) {
                return Mono.empty();
            }
            LockNode previous = queue.previous(node);
            return previous == null
                    ? turn(place, queue)
                    : follow(place, queue, previous).flatMap(there -> there ? Mono.empty() : advance(place));
        });
    }

    /**
     * Moves the node to the locks' session and hands off the lock. If that is not enough for a grant, signals a turn,
     * and the waiter asks again.
     */
    private Mono<WaitSignal> turn(Place place, LockQueue queue) {
        long askedAt = life.now();
        return places.keepAsHolder(place).then(Mono.fromSupplier(() -> {
            Duration leaseTime = place.command().leaseTime();
            Duration claim = leaseTime.compareTo(CLAIM_TIME) < 0 ? leaseTime : CLAIM_TIME;
            if (!tokens.arePlain(place, queue) || !place.hold(place.transaction(), claim, life.now())) {
                return new WaitSignal.Turn(place.holder());
            }
            return new WaitSignal.HandOff(
                    place.holder(),
                    new AttemptResult.Granted(
                            place.transaction(), 1, queue.nodes().size() > 1, kept(place, claim, askedAt)),
                    Duration.ofNanos(askedAt));
        }));
    }

    Flux<RenewalResult> renew(List<Renewal> renewals) {
        long askedAt = life.now();
        List<Place> held = renewals.stream()
                .map(renewal -> {
                    Place place = places.of(renewal.holder());
                    return place != null && place.renew(renewal.leaseTime(), askedAt) ? place : null;
                })
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        return Flux.fromIterable(held)
                .buffer(CONFIRMED_AT_ONCE)
                .concatMap(this::confirm)
                .thenMany(Flux.fromIterable(renewals).map(renewal -> result(renewal, askedAt)));
    }

    private RenewalResult result(Renewal renewal, long askedAt) {
        Place place = places.of(renewal.holder());
        return place != null && place.isHeld()
                ? new RenewalResult.Renewed(renewal.holder(), kept(place, renewal.leaseTime(), askedAt))
                : new RenewalResult.Lost(renewal.holder());
    }

    /** Has a quorum confirm that the nodes, and so the session, exist. Ends the places of missing nodes. */
    private Mono<Void> confirm(List<Place> held) {
        if (held.isEmpty()) {
            return Mono.empty();
        }
        long sentAt = life.now();
        return Mono.fromFuture(requests.check(held.stream().map(Place::path).toList()), true)
                .doOnNext(there -> held.forEach(place -> place.confirm(sentAt)))
                .then()
                .onErrorResume(NoNodeException.class, gone -> {
                    List<Place> others = held.stream()
                            .filter(place -> !place.path().equals(gone.getPath()))
                            .toList();
                    held.stream().filter(place -> !others.contains(place)).forEach(this::ended);
                    return confirm(others);
                });
    }

    Mono<Boolean> release(String lockName, Holder holder) {
        Place place = places.of(holder);
        if (place != null) {
            return place.isWaiting() ? Mono.just(false) : place.remove();
        }
        if (places.hasReleased(holder)) {
            return Mono.just(true);
        }
        return places.latestQueue(lockName)
                .flatMap(queue -> queue.isHeldBy(holder) ? places.removeNodes(lockName, holder) : Mono.just(false));
    }

    Mono<Void> leave(String lockName, Holder holder) {
        Place place = places.of(holder);
        return (place == null ? places.removeNodes(lockName, holder) : place.remove()).then();
    }

    /** Handles a node that is gone although this client did not remove it. */
    private void ended(Place place) {
        if (place.isLeaving()) {
            return;
        }
        if (place.end()) {
            losses.tell(place.holder());
        }
        places.forget(place);
    }

    /**
     * Removes expired places and watches leases. Must be called several times a second. Most locks are released sooner,
     * and so cost neither a timer nor a watch.
     */
    void lookAfterPlaces() {
        long now = life.now();
        for (Place place : places.all()) {
            if (place.isOver(now)) {
                place.remove().subscribe(removed -> {}, failed -> {});
            } else if (place.isHeldForLonger()) {
                watch(place);
            }
        }
    }

    /** Watches the node of a lease, so that its loss is reported at once. */
    private void watch(Place place) {
        Mono.fromFuture(requests.read(place.path(), true), true).subscribe(there -> {}, error -> {
            if (error instanceof NoNodeException) {
                ended(place);
            }
        });
    }

    /** Handles a change of a watched node. */
    void onEvent(WatchedEvent event) {
        Place owner = places.at(event.getPath());
        if (owner != null && event.getType() == EventType.NodeDeleted) {
            ended(owner);
        } else if (owner != null) {
            watch(owner);
        }
        Follower follower = followers.remove(event.getPath());
        if (follower != null) {
            next(follower, event.getType() == EventType.NodeDeleted)
                    .subscribe(signals::tell, error -> signals.tell(new WaitSignal.Turn(follower.place.holder())));
        }
    }

    private Mono<WaitSignal> next(Follower follower, boolean gone) {
        if (!gone || !follower.isNext()) {
            return advance(follower.place);
        }
        return follower.place.isLeaving() ? Mono.empty() : turn(follower.place, follower.seen.withoutFirst());
    }

    /**
     * Assumes that tokens were raised. If a node is marked and deleted while the client is disconnected, ZooKeeper
     * reports only the deletion.
     */
    void onDisconnected() {
        followers.replaceAll((path, follower) -> follower.withRaisedToken());
    }

    /** Makes a round trip to the leader. */
    Mono<Void> ping() {
        return Mono.fromFuture(requests.catchUp(), true).then();
    }

    /** Returns the places that hold a lease. */
    List<Place> held() {
        return places.all().stream().filter(Place::isHeld).toList();
    }

    /** Handles the expiry of the waiters' session, which has removed their nodes. */
    void onWaitersExpired() {
        places.all().stream()
                .filter(place -> place.mayEndWithWaiters() && !place.isHeld())
                .forEach(place -> place.remove().subscribe(removed -> {}, failed -> {}));
        signals.tell(new WaitSignal.Recheck());
    }

    void onClosed() {
        places.all().forEach(places::forget);
    }

    /** Reports all leases of the expired session as lost. */
    void onExpired() {
        places.all().forEach(this::ended);
        signals.tell(new WaitSignal.Recheck());
    }
}
