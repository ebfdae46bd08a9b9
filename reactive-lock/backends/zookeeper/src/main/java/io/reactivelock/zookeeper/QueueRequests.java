package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.shared.internal.Futures;
import io.reactivelock.shared.internal.RecentSet;
import io.reactivelock.zookeeper.Requests.Created;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.BadVersionException;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.KeeperException.NodeExistsException;
import org.apache.zookeeper.KeeperException.SessionExpiredException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;
import reactor.util.retry.Retry;

/** The requests that enter, read and leave the queues of locks. They know no {@link Place}, and never end empty. */
final class QueueRequests {
    /** The newest containers of a session stay, because their names may be used again. */
    static final int KEPT_CONTAINERS = 1000;

    static final Duration RETRY_DELAY = Duration.ofMillis(100);

    static final Retry UNTIL_ANSWERED =
            Retry.fixedDelay(Long.MAX_VALUE, RETRY_DELAY).filter(QueueRequests::isOutcomeUnknown);

    private static final Logger LOG = Loggers.getLogger(QueueRequests.class);

    final LockTokens tokens;
    private final Requests requests;
    private final CurrentSession<Session> waiters;
    private final QueueOrder order;
    private final RecentSet<String> createdContainers = new RecentSet<>(KEPT_CONTAINERS);

    /**
     * A node that this session has created.
     *
     * @param transaction the ID of the transaction that created the node
     */
    record OwnNode(String container, LockNode node, String path, long transaction, boolean createdContainer) {
        OwnNode(String container, Created created, boolean createdContainer) {
            this(container, created.node(), created.path(), created.transaction(), createdContainer);
        }
    }

    /** A new node, and its queue if that is known without a further request. */
    record Entry(OwnNode node, @Nullable LockQueue queue) {}

    QueueRequests(Requests requests, CurrentSession<Session> waiters) {
        this.requests = requests;
        this.waiters = waiters;
        tokens = new LockTokens(requests);
        order = new QueueOrder(requests);
    }

    Mono<LockQueue> read(String lockName) {
        return order.read(lockName);
    }

    /** Reads the queue after a sync, so that it reflects all earlier requests, even if their replies were lost. */
    Mono<LockQueue> readLatest(String lockName) {
        return Mono.defer(() -> sendNow(requests.catchUp()).then(sendNow(read(lockName))));
    }

    /** Sends a request without waiting for earlier replies. ZooKeeper runs the requests of a session in order. */
    private static <T> Mono<T> sendNow(Mono<T> request) {
        CompletableFuture<T> reply = request.toFuture();
        return Futures.observe(() -> reply);
    }

    /**
     * Creates a node at the end of the queue.
     *
     * @param again whether an earlier request may have created a node, which is then deleted first
     */
    Mono<Entry> enter(String lockName, Holder holder, boolean again) {
        String prefix = LockQueue.container(lockName) + "/" + LockNode.prefix(holder);
        Mono<Entry> entry = Mono.defer(() -> enterAndRead(lockName, prefix, CreateMode.EPHEMERAL_SEQUENTIAL))
                // An exhausted counter has repeated the name of an earlier node of this holder.
                .onErrorResume(NodeExistsException.class, repeated -> enter(lockName, holder, true))
                .onErrorResume(NoNodeException.class, missing -> enterNewContainer(lockName, holder, prefix));
        return again ? deleteNodes(lockName, holder, any -> false).then(entry) : entry;
    }

    private Mono<Entry> enterAndRead(String lockName, String path, CreateMode mode) {
        String container = LockQueue.container(lockName);
        Mono<Created> reply = sendNow(requests.create(path, "", mode));
        Mono<Requests.Children> children = sendNow(requests.children(container));
        return reply.flatMap(created -> {
            OwnNode own = new OwnNode(container, created, false);
            return own.node.isExhausted()
                    ? replaceExhausted(lockName, own)
                    : children.flatMap(names -> order.of(lockName, names))
                            .map(queue -> new Entry(own, queue))
                            // The place must learn of its node. It then repeats the read.
                            .onErrorReturn(new Entry(own, null));
        });
    }

    /** Needs no read, because the first node of a container is alone. */
    private Mono<Entry> enterNewContainer(String lockName, Holder holder, String prefix) {
        String container = LockQueue.container(lockName);
        return requests.createContainerWithNode(container, prefix)
                .map(created ->
                        new Entry(new OwnNode(container, created, true), new LockQueue(List.of(created.node()), false)))
                .onErrorResume(
                        NoNodeException.class, first -> createRoot(lockName).then(enter(lockName, holder, false)))
                .onErrorResume(NodeExistsException.class, raced -> enter(lockName, holder, false));
    }

    private Mono<Void> createRoot(String lockName) {
        return requests.createIfMissing(LockQueue.ROOT, CreateMode.PERSISTENT)
                .onErrorMap(
                        NoNodeException.class,
                        e -> new LockBackendException(
                                lockName,
                                Kind.PERMANENT,
                                "the chroot of the connect string does not exist; create that node",
                                e));
    }

    /** Enters again with a spare number: see {@link LockNode}. */
    private Mono<Entry> replaceExhausted(String lockName, OwnNode exhausted) {
        String path = exhausted.node.spare(exhausted.transaction).path(lockName);
        return delete(exhausted).flatMap(deleted -> enterAndRead(lockName, path, CreateMode.EPHEMERAL));
    }

    /** Moves a waiter's node to the waiters' session. A node that has changed stays, but its waiter still waits. */
    Mono<Boolean> moveToWaiters(OwnNode own) {
        return waiters.get()
                .flatMap(session -> session.requests.takeNew(own.path, own.transaction))
                // The waiters' session is closed when the locks' session ends.
                .onErrorMap(RejectedExecutionException.class, closed -> new SessionExpiredException())
                .onErrorReturn(BadVersionException.class, false);
    }

    /** Moves a node back to the locks' session, because the waiters' session can be shorter than a lease. */
    Mono<Boolean> moveToLocks(OwnNode own) {
        return requests.take(own.path, own.transaction);
    }

    /** Has a quorum confirm that the nodes exist. The error names the first missing node. */
    Mono<Boolean> confirm(List<OwnNode> nodes) {
        return requests.check(nodes.stream().map(OwnNode::path).toList());
    }

    /** Reports the next change of a node to the session. Emits false for a missing node, which gets no watch. */
    Mono<Boolean> watch(String path) {
        return requests.read(path, true).map(data -> true).onErrorReturn(NoNodeException.class, false);
    }

    /** Deletes a node, and emits whether it existed. Retries until the server replies or the session ends. */
    Mono<Boolean> delete(OwnNode own) {
        return delete(own.path);
    }

    private Mono<Boolean> delete(String path) {
        return requests.delete(path, Requests.ANY_VERSION)
                .onErrorReturn(NoNodeException.class, false)
                // The first request may have deleted the node.
                .onErrorResume(
                        QueueRequests::isOutcomeUnknown,
                        lost -> requests.delete(path, Requests.ANY_VERSION)
                                .onErrorReturn(NoNodeException.class, true)
                                .retryWhen(UNTIL_ANSWERED)
                                .delaySubscription(RETRY_DELAY));
    }

    /** Deletes a holder's nodes from an earlier session, or from a request that lost its reply. */
    Mono<Boolean> deleteNodes(String lockName, Holder holder, Predicate<LockNode> spared) {
        return readLatest(lockName)
                .flatMapIterable(LockQueue::nodes)
                .filter(node -> node.holder().equals(holder) && !spared.test(node))
                .concatMap(node -> delete(node.path(lockName)))
                .retryWhen(UNTIL_ANSWERED)
                .reduce(false, Boolean::logicalOr);
    }

    /**
     * Deletes the oldest container that this session has created, once there are too many. ZooKeeper deletes at most
     * 10,000 empty containers a minute by default, and clients can create more. It refuses to delete one with children.
     */
    void onGone(OwnNode own) {
        String oldest = own.createdContainer ? createdContainers.add(own.container) : null;
        if (oldest != null) {
            requests.delete(oldest, 0)
                    .subscribe(
                            deleted -> {},
                            e -> LOG.debug("Left the container {} to ZooKeeper: {}", oldest, e.getMessage()));
        }
    }

    private static boolean isOutcomeUnknown(Throwable error) {
        return ZooKeeperErrors.of("", error).isOutcomeUnknown();
    }
}
