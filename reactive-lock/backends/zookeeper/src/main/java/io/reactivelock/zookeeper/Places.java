package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.shared.internal.RecentSet;
import io.reactivelock.shared.internal.SignalSubscribers;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.zookeeper.QueueRequests.OwnNode;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Passes the calls and events of one session to the {@link Place} that they concern. A holder has at most one place.
 * Without a place, a holder can still have a node of an earlier session, so its calls read the queue.
 */
final class Places {
    static final AttemptResult BUSY = new AttemptResult.Busy(null);

    /** Keeps a request well below the server's size limit, even with the longest lock names. */
    private static final int CONFIRMED_AT_ONCE = 500;

    final QueueRequests requests;
    final EarliestExpiry expiry;
    final SignalSubscribers<WaitSignal> signals;
    final SignalSubscribers<Holder> losses;

    /** Lets a repeated release get the same result. */
    final RecentSet<Holder> released = new RecentSet<>(10_000);

    private final Map<Holder, Place> places = new ConcurrentHashMap<>();

    /** The waiters by the path of their predecessor. A watcher for each waiter would stay until that node changes. */
    private final Map<String, Place> followers = new ConcurrentHashMap<>();

    Places(
            QueueRequests requests,
            EarliestExpiry expiry,
            SignalSubscribers<WaitSignal> signals,
            SignalSubscribers<Holder> losses) {
        this.requests = requests;
        this.expiry = expiry;
        this.signals = signals;
        this.losses = losses;
    }

    /** Makes an attempt, which is a single try if it has no check interval. */
    Mono<AttemptResult> ask(AcquireCommand command, @Nullable Duration checkInterval) {
        return Mono.defer(() -> places.computeIfAbsent(command.holder(), holder -> new Place(this, command))
                .ask(command, checkInterval));
    }

    /** Reads first, so that a try for a held lock writes nothing. */
    Mono<AttemptResult> tryAcquire(AcquireCommand command) {
        if (places.containsKey(command.holder())) {
            return ask(command, null);
        }
        return requests.readLatest(command.name()).flatMap(queue -> {
            if (!queue.isHeldBy(command.holder())) {
                return queue.nodes().isEmpty() ? ask(command, null) : Mono.just(BUSY);
            }
            // Another session keeps the lock for an unknown time, so no time is promised.
            return requests.tokens
                    .ofFirst(command.name(), queue)
                    .map(token -> new AttemptResult.Granted(token, 1, false, Duration.ZERO));
        });
    }

    Mono<List<RenewalResult>> renew(List<Renewal> renewals) {
        long askedAt = expiry.now();
        Map<OwnNode, Place> held = new LinkedHashMap<>();
        for (Renewal renewal : renewals) {
            Place place = places.get(renewal.holder());
            Place.Lease lease = place == null ? null : place.lease();
            if (place != null && lease != null) {
                place.renew(renewal.leaseTime());
                held.put(lease.node(), place);
            }
        }
        Set<Holder> confirmed = ConcurrentHashMap.newKeySet();
        return Flux.fromIterable(held.entrySet())
                .buffer(CONFIRMED_AT_ONCE)
                .concatMap(some -> confirm(some, confirmed))
                .thenMany(Flux.fromIterable(renewals))
                .map(renewal -> confirmed.contains(renewal.holder()) && isOver(renewal, askedAt)
                        ? new RenewalResult.Renewed(renewal.holder(), renewal.leaseTime())
                        : result(renewal, held, askedAt))
                .collectList();
    }

    /** Has a quorum confirm that the nodes, and so the session, exist. Repeats the request without a missing node. */
    private Mono<Void> confirm(List<Map.Entry<OwnNode, Place>> held, Set<Holder> confirmed) {
        if (held.isEmpty()) {
            return Mono.empty();
        }
        long sentAt = expiry.now();
        return requests.confirm(held.stream().map(Map.Entry::getKey).toList())
                .doOnNext(exist -> held.forEach(lease -> {
                    lease.getValue().onRenewalConfirmed(sentAt);
                    confirmed.add(lease.getValue().holder);
                }))
                .then()
                .onErrorResume(NoNodeException.class, missing -> {
                    // A short lease can end before its renewal is sent. Its deletion then confirms that the node
                    // existed.
                    held.stream()
                            .map(Map.Entry::getValue)
                            .filter(Place::wasKeptUntilDeadline)
                            .forEach(place -> confirmed.add(place.holder));
                    tellOwner(missing.getPath(), true);
                    return confirm(
                            held.stream()
                                    .filter(lease -> !lease.getKey().path().equals(missing.getPath()))
                                    .toList(),
                            confirmed);
                });
    }

    /**
     * Returns whether the renewed lease has ended before its reply, as the rest of a minimum hold time can. The renewal
     * has succeeded all the same, and gives its holder no further validity. (C10)
     */
    private boolean isOver(Renewal renewal, long askedAt) {
        return expiry.now() - askedAt >= renewal.leaseTime().toNanos();
    }

    private RenewalResult result(Renewal renewal, Map<OwnNode, Place> renewed, long askedAt) {
        Place place = places.get(renewal.holder());
        Place.Lease lease = place == null ? null : place.lease();
        return lease != null && renewed.containsKey(lease.node())
                ? new RenewalResult.Renewed(
                        renewal.holder(), expiry.kept(renewal.leaseTime(), askedAt, lease.confirmedAt()))
                : new RenewalResult.Lost(renewal.holder());
    }

    Mono<Boolean> release(String lockName, Holder holder) {
        Place place = places.get(holder);
        if (place != null) {
            return place.remove(false);
        }
        if (released.contains(holder)) {
            return Mono.just(true);
        }
        return requests.readLatest(lockName)
                .flatMap(queue -> queue.isHeldBy(holder) ? deleteWithoutPlace(lockName, holder) : Mono.just(false));
    }

    Mono<Void> leave(String lockName, Holder holder) {
        Place place = places.get(holder);
        return (place == null ? deleteWithoutPlace(lockName, holder) : place.remove(true)).then();
    }

    /** Spares all nodes if the holder gets a place in the meantime. That place deletes the earlier nodes itself. */
    private Mono<Boolean> deleteWithoutPlace(String lockName, Holder holder) {
        return requests.deleteNodes(lockName, holder, node -> places.containsKey(holder));
    }

    /** Handles the event of a watch. The node may belong to one place, and be the predecessor of another. */
    void onNodeChanged(String path, boolean deleted) {
        tellOwner(path, deleted);
        Place follower = followers.get(path);
        if (follower != null) {
            follower.onPredecessorChanged(path);
        }
    }

    private void tellOwner(String path, boolean deleted) {
        String name = path.substring(path.lastIndexOf('/') + 1);
        Place owner = LockNode.isName(name) ? places.get(LockNode.of(name).holder()) : null;
        if (owner != null) {
            owner.onNodeChanged(path, deleted);
        }
    }

    Collection<Place> all() {
        return places.values();
    }

    // A place calls these methods under its monitor.

    void replacePredecessor(Place follower, @Nullable String oldPath, @Nullable String newPath) {
        if (oldPath != null && !oldPath.equals(newPath)) {
            followers.remove(oldPath, follower);
        }
        if (newPath != null) {
            followers.put(newPath, follower);
        }
    }

    void forget(Holder holder, Place place) {
        places.remove(holder, place);
    }
}
