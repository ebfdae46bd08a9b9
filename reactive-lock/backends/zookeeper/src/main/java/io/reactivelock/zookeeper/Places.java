package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.zookeeper.Requests.Created;
import io.reactivelock.zookeeper.VacantContainers.LoneNode;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.BadVersionException;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.KeeperException.NodeExistsException;
import org.apache.zookeeper.KeeperException.SessionExpiredException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** The places of one session. Creates their nodes, and deletes them again even after failures. */
final class Places {
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    static final Retry UNTIL_ANSWERED =
            Retry.fixedDelay(Long.MAX_VALUE, RETRY_DELAY).filter(Places::isOutcomeUnknown);

    private final Requests requests;
    private final SessionLife life;
    private final Sessions<WaitingSession> waiters;
    private final Map<Holder, Place> places = new ConcurrentHashMap<>();

    /** The places by the path of their node. */
    private final Map<String, Place> owners = new ConcurrentHashMap<>();

    private final ReleasedHolders released = new ReleasedHolders();
    private final QueueOrder order;
    private final CreatedContainers containers;
    private final VacantContainers vacancies;
    private final WriteBatcher writes;

    /** The places that have created the container of their lock. */
    private final Set<Place> creators = ConcurrentHashMap.newKeySet();

    Places(Requests requests, SessionLife life, Sessions<WaitingSession> waiters) {
        this.requests = requests;
        this.life = life;
        this.waiters = waiters;
        this.order = new QueueOrder(requests);
        this.containers = new CreatedContainers(requests);
        this.vacancies = new VacantContainers(requests);
        this.writes = new WriteBatcher(requests);
    }

    /** Returns the holder's place, or a new place if it has none or is leaving. */
    Place of(AcquireCommand command, long askedAt) {
        return places.compute(command.holder(), (holder, known) -> {
            if (known != null && known.ask(command, askedAt)) {
                return known;
            }
            Place entering = new Place(command, this::removal);
            entering.ask(command, askedAt);
            return entering;
        });
    }

    @Nullable
    Place of(Holder holder) {
        return places.get(holder);
    }

    /** Returns the place of this session that owns the node, or null. */
    @Nullable
    Place at(String path) {
        return owners.get(path);
    }

    Collection<Place> all() {
        return places.values();
    }

    /** Returns whether the holder has released its lock recently. */
    boolean hasReleased(Holder holder) {
        return released.contains(holder);
    }

    /** Reads the holder and the waiters of a lock. */
    Mono<LockQueue> queue(String lockName) {
        return Mono.fromFuture(requests.children(LockQueue.container(lockName)), true)
                .flatMap(children -> order.of(lockName, children))
                .onErrorReturn(NoNodeException.class, LockQueue.EMPTY);
    }

    /** Reads the queue after a sync, so that it reflects all earlier requests, even if their replies were lost. */
    Mono<LockQueue> latestQueue(String lockName) {
        return Mono.defer(() -> {
            writes.flush(LockQueue.container(lockName));
            return Mono.fromFuture(requests.catchUp(), true).then(queue(lockName)); // both are sent at once
        });
    }

    /** Reads the queue of a place, after creating its node if necessary. */
    Mono<LockQueue> queueAround(Place place) {
        return place.node() != null
                ? queue(place.lockName())
                : place.entry(again ->
                        again ? removeNodes(place.lockName(), place.holder()).then(enter(place)) : enter(place));
    }

    private Mono<LockQueue> enter(Place place) {
        String prefix = place.container() + "/" + LockNode.prefix(place.holder());
        return Mono.defer(() -> {
                    LoneNode predecessor = vacancies.predecessor(place.container());
                    return predecessor == null
                            ? enterAndRead(place, () -> requests.createNode(prefix))
                            : enterVacant(place, prefix, predecessor);
                })
                .onErrorResume(error -> {
                    if (error instanceof NodeExistsException) {
                        // An exhausted counter has repeated the name of an earlier node of this holder.
                        return removeNodes(place.lockName(), place.holder()).then(enter(place));
                    }
                    return error instanceof NoNodeException ? enterNew(place, prefix) : Mono.error(error);
                });
    }

    /** Enters a container that is probably empty. Reads the queue only if the node's number does not prove that. */
    private Mono<LockQueue> enterVacant(Place place, String prefix, LoneNode predecessor) {
        long sentAt = life.now();
        return Mono.fromFuture(writes.createNode(place.container(), prefix), true)
                .flatMap(created -> {
                    LockNode node = created.node();
                    if (node.isExhausted()) {
                        return replace(place, created);
                    }
                    entered(place, node, created, sentAt);
                    return node.isInSequence()
                                    && vacancies.provesFirst(place.container(), predecessor, lone(node, created))
                            ? Mono.just(alone(place, node, created))
                            : queue(place.lockName());
                });
    }

    /** Creates the container together with the node, so the queue needs no read. */
    private Mono<LockQueue> enterNew(Place place, String prefix) {
        long sentAt = life.now();
        return Mono.fromFuture(writes.createNodeIn(place.container(), prefix), true)
                .map(created -> {
                    LockNode node = created.node();
                    creators.add(place);
                    entered(place, node, created, sentAt);
                    return alone(place, node, created);
                })
                .onErrorResume(NoNodeException.class, first -> createRoot(place).then(enter(place)))
                .onErrorResume(NodeExistsException.class, raced -> enter(place));
    }

    /** Sends the create and the read at once. ZooKeeper runs the requests of a session in order. */
    private Mono<LockQueue> enterAndRead(Place place, Supplier<CompletableFuture<Created>> creation) {
        long sentAt = life.now();
        writes.flush(place.container());
        CompletableFuture<Created> reply = creation.get();
        CompletableFuture<Requests.Children> children = requests.children(place.container());
        return Mono.fromFuture(reply, true).flatMap(created -> {
            LockNode node = created.node();
            if (node.isExhausted()) {
                return replace(place, created);
            }
            entered(place, node, created, sentAt);
            return Mono.fromFuture(children, true)
                    .flatMap(around -> order.of(place.lockName(), around))
                    .map(queue -> node.isInSequence() && queue.equals(LockQueue.only(node))
                            ? alone(place, node, created)
                            : queue)
                    .onErrorReturn(NoNodeException.class, LockQueue.EMPTY);
        });
    }

    /** Enters again with a spare number: see {@link LockNode}. */
    private Mono<LockQueue> replace(Place place, Created exhausted) {
        String path = place.container() + "/" + LockNode.spareName(place.holder(), exhausted.transaction());
        return delete(place.container(), exhausted.path())
                .then(Mono.defer(() -> enterAndRead(place, () -> requests.create(path, "", CreateMode.EPHEMERAL))));
    }

    private void entered(Place place, LockNode node, Created created, long sentAt) {
        owners.put(created.path(), place);
        place.enter(node, created, sentAt);
    }

    private static LockQueue alone(Place place, LockNode node, Created created) {
        place.enteredAlone(lone(node, created));
        return LockQueue.only(node);
    }

    private static LoneNode lone(LockNode node, Created created) {
        return new LoneNode(node.number(), node.number() + created.numbersUsed(), created.transaction());
    }

    /**
     * Moves a waiter's node to the waiters' session, once. Fails with a {@link NoNodeException} if the node is gone.
     */
    Mono<Void> keepAsWaiter(Place place) {
        return place.isKeptAsWaiter()
                ? Mono.empty()
                : waiters.get()
                        .flatMap(session -> {
                            place.movesToWaiters();
                            return Mono.fromFuture(session.requests().takeNew(place.path(), place.transaction()), true);
                        })
                        .doOnNext(moved -> place.movedToWaiters())
                        .then()
                        // The waiters' session is closed when the locks' session ends.
                        .onErrorMap(RejectedExecutionException.class, e -> new SessionExpiredException())
                        // The waiter has got its turn in the meantime.
                        .onErrorResume(BadVersionException.class, claimed -> Mono.fromRunnable(place::staysWithLocks));
    }

    /**
     * Moves the node to the locks' session, because the waiters' session can be shorter than a lease. Fails with a
     * {@link NoNodeException} if the node is gone.
     */
    Mono<Void> keepAsHolder(Place place) {
        return Mono.defer(() -> {
            long sentAt = life.now();
            return Mono.fromFuture(requests.take(place.path(), place.transaction()), true)
                    .doOnNext(moved -> {
                        place.staysWithLocks();
                        place.confirm(sentAt);
                    })
                    .then();
        });
    }

    private Mono<Void> createRoot(Place place) {
        return Mono.fromFuture(() -> requests.create(LockQueue.ROOT, "", CreateMode.PERSISTENT), true)
                .onErrorMap(
                        NoNodeException.class,
                        e -> new LockBackendException(
                                place.lockName(), Kind.PERMANENT, "the chroot of the connect string does not exist", e))
                .onErrorComplete(NodeExistsException.class)
                .then();
    }

    private Mono<Boolean> removal(Place place) {
        Mono<Boolean> deletion = place.node() == null
                ? removeNodes(place.lockName(), place.holder())
                : delete(place.container(), place.path());
        return deletion.map(existed -> removed(place, existed)).doOnTerminate(() -> forget(place));
    }

    /** Records that the node is gone, and returns whether that released a lock or a place in time. */
    private boolean removed(Place place, boolean existed) {
        LoneNode lone = place.lone();
        if (lone != null) {
            vacancies.vacated(place.container(), lone);
        }
        boolean inTime = existed && !place.hasExpired();
        if (inTime) {
            released.add(place.holder());
        }
        return inTime;
    }

    /** Deletes a node. Retries until the server replies or the session ends, which deletes the node too. */
    private Mono<Boolean> delete(String container, String path) {
        return Mono.fromFuture(() -> writes.delete(container, path), true).onErrorResume(error -> {
            if (error instanceof NoNodeException) {
                return Mono.just(false);
            }
            return isOutcomeUnknown(error) ? deleteAgain(path) : Mono.error(error);
        });
    }

    /** Stays out of batches, because an earlier request may have deleted the node. */
    private Mono<Boolean> deleteAgain(String path) {
        return Mono.fromFuture(() -> requests.delete(path), true)
                .onErrorReturn(NoNodeException.class, true)
                .retryWhen(UNTIL_ANSWERED)
                .delaySubscription(RETRY_DELAY);
    }

    private static boolean isOutcomeUnknown(Throwable error) {
        return ZooKeeperErrors.of("", error).isOutcomeUnknown();
    }

    /**
     * Deletes the holder's nodes that no place of this session owns. They come from an earlier session, or from a
     * request that lost its reply.
     */
    Mono<Boolean> removeNodes(String lockName, Holder holder) {
        String container = LockQueue.container(lockName);
        return latestQueue(lockName)
                .flatMapIterable(LockQueue::nodes)
                .filter(node -> node.holder().equals(holder) && !owners.containsKey(container + "/" + node.name()))
                .concatMap(node -> delete(container, container + "/" + node.name()))
                .retryWhen(UNTIL_ANSWERED)
                .any(removed -> removed);
    }

    void forget(Place place) {
        place.end();
        places.remove(place.holder(), place);
        if (place.node() != null) {
            owners.remove(place.path(), place);
        }
        if (creators.remove(place)) {
            containers.vacated(place.container());
        }
    }
}
