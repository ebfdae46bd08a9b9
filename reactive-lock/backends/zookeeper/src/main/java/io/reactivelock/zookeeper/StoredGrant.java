package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.KeeperException.NoNodeException;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * The holder of a lock and its token, as an operator's client reads them. The holder owns the first node of the queue.
 *
 * <p>A token is normally the ID of the transaction that first created the node. If the holder needs a higher one, it
 * stores a <em>raised token</em> in a separate node of the lock, and replaces the data of its own node by a
 * <em>mark</em>. A client has one session for waiters and one for held locks. A node <em>moves</em> between them by
 * being created again, with the ID of its first transaction as data.
 *
 * <p>A revocation replaces the node by a <em>stand-in</em>: a node that no client holds, with the same token and the
 * same place in the queue. It keeps the lock taken until the revoked holder must have stopped.
 *
 * @param queue the lock's queue, which is not empty
 * @param token the holder's token so far. A holder that has just come first may still raise it
 * @param standInData the data for a stand-in: the mark, or else the ID of the node's first transaction
 * @param tokenVersion the version of the raised token's node, which a revocation requires to be unchanged, or -1 if
 *     there is no such node
 */
record StoredGrant(String lockName, LockQueue queue, long token, String standInData, int tokenVersion) {
    /** A busy lock can change hands between any two reads, so the repeats need a limit. */
    private static final int REPEATS = 10;

    /** Reads the grant. Emits nothing for a free lock. Fails if the holder changes during every repeat. */
    static Mono<StoredGrant> read(Requests requests, String lockName) {
        return new QueueOrder(requests)
                .read(lockName)
                .filter(queue -> !queue.nodes().isEmpty())
                .flatMap(queue -> read(requests, lockName, queue))
                .retryWhen(Retry.max(REPEATS)
                        .filter(NoNodeException.class::isInstance)
                        .onRetryExhaustedThrow((retry, last) -> last.failure()))
                .onErrorMap(
                        e -> e instanceof IllegalArgumentException || e instanceof IndexOutOfBoundsException,
                        malformed -> LockQueue.foreign(lockName));
    }

    private static Mono<StoredGrant> read(Requests requests, String lockName, LockQueue queue) {
        LockNode first = queue.nodes().get(0);
        String path = first.path(lockName);
        return requests.read(path, false)
                // The holder may have raised its token since the queue was listed. Only the mark then shows that.
                .flatMap(data -> new LockTokens(requests)
                        .stored(lockName, queue.raised() || data.isMarked())
                        // Once the holder has left, the raised token may be its successor's. This read then fails.
                        .delayUntil(raised -> raised.version() < 0 ? Mono.empty() : requests.read(path, false))
                        .map(raised -> new StoredGrant(
                                lockName,
                                queue,
                                token(first, data, raised),
                                data.isMarked() ? data.text() : Long.toString(data.transaction()),
                                raised.version())));
    }

    private static long token(LockNode node, Requests.Data data, LockTokens.Stored raised) {
        if (data.isMarked()) {
            return raised.token();
        }
        // A move erases the mark, so the raised token may still be this holder's. Comparing the stand-ins also matches
        // a holder that has been revoked.
        boolean own = raised.version() >= 0
                && LockNode.standIn(Holder.parse(raised.holder())).equals(LockNode.standIn(node.holder()));
        return own ? Math.max(raised.token(), data.transaction()) : data.transaction();
    }

    private LockNode node() {
        return queue.nodes().get(0);
    }

    String path() {
        return node().path(lockName);
    }

    String standInPath() {
        return node().standIn().path(lockName);
    }

    /** A stand-in is its own stand-in. */
    boolean isRevoked() {
        return node().equals(node().standIn());
    }

    /** Returns whether the operator saw this grant, before or after its revocation. */
    boolean is(ListedHold hold) {
        return token == hold.token() && node().standIn().holder().equals(hold.standIn());
    }

    ListedLock listed(Duration remaining) {
        List<ListedWaiter> waiters = queue.nodes().stream()
                .skip(1)
                .limit(ListedLock.SHOWN_WAITERS)
                .map(waiter -> new ListedWaiter(waiter.holder(), null))
                .toList();
        ListedHold hold = new ListedHold(node().holder(), 1, token, remaining, null);
        return new ListedLock(lockName, 1, List.of(hold), queue.nodes().size() - 1L, waiters);
    }
}
