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
 * The first node of a lock and its token, as another client reads them.
 *
 * @param queue the lock's queue, which is not empty
 * @param token the highest token that the first node's holder can have. Each successor's token is higher
 * @param text the data that gives a stand-in the same token and the same rank
 * @param tokenVersion the version of the raised token's node, or -1 if there is no such node
 */
record StoredGrant(String lockName, LockQueue queue, long token, String text, int tokenVersion) {
    /** A busy lock can change hands between any two reads, so the repeats need a limit. */
    private static final int REPEATS = 10;

    /** Reads the grant. Emits nothing for a free lock. Fails with a {@link NoNodeException} if no holder stays. */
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
        return requests.read(first.path(lockName), false)
                // A mark can be newer than the listing, which then lacks the raised token.
                .flatMap(data -> new LockTokens(requests)
                        .stored(lockName, queue.raised() || data.isMarked())
                        .map(raised -> new StoredGrant(
                                lockName,
                                queue,
                                token(first, data, raised),
                                data.isMarked() ? data.text() : Long.toString(data.transaction()),
                                raised.version())));
    }

    /** A marked node may have been moved, so its czxid says nothing. A later move also erases the mark. */
    private static long token(LockNode node, Requests.Data data, LockTokens.Stored raised) {
        if (data.isMarked()) {
            return raised.token();
        }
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
