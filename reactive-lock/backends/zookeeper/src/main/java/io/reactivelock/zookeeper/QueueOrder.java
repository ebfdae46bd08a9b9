package io.reactivelock.zookeeper;

import java.util.Comparator;
import org.apache.zookeeper.KeeperException.NoNodeException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Orders the nodes of a lock by the transaction that first created each (czxid). Sequence numbers give that order
 * without a request. Near the end of the counter they do not (see {@link LockNode}), and each node is read.
 */
final class QueueOrder {
    private final Requests requests;

    QueueOrder(Requests requests) {
        this.requests = requests;
    }

    private record Ranked(LockNode node, long rank) {}

    Mono<LockQueue> read(String lockName) {
        return requests.children(LockQueue.container(lockName))
                .flatMap(children -> of(lockName, children))
                .onErrorReturn(NoNodeException.class, LockQueue.EMPTY);
    }

    Mono<LockQueue> of(String lockName, Requests.Children children) {
        LockQueue listed = LockQueue.of(lockName, children);
        if (listed.nodes().size() < 2 || listed.nodes().stream().allMatch(LockNode::isInSequence)) {
            return Mono.just(listed);
        }
        return Flux.fromIterable(listed.nodes())
                .flatMap(node -> ranked(lockName, node))
                .sort(Comparator.comparingLong(Ranked::rank))
                .map(Ranked::node)
                .collectList()
                // A holder that has left since the listing may have raised the token.
                .zipWhen(nodes -> isRaised(lockName), LockQueue::new);
    }

    /**
     * Emits the node's rank, or nothing if the node is gone. A mark overwrites the first czxid of a moved node, but
     * only the holder has a mark. A node that was revoked since the listing lives on as its stand-in. (O3)
     */
    private Mono<Ranked> ranked(String lockName, LockNode node) {
        return rank(lockName, node).switchIfEmpty(Mono.defer(() -> rank(lockName, node.standIn())));
    }

    private Mono<Ranked> rank(String lockName, LockNode node) {
        return dataIfPresent(node.path(lockName))
                .map(data -> new Ranked(node, data.isMarked() ? Long.MIN_VALUE : data.transaction()));
    }

    private Mono<Boolean> isRaised(String lockName) {
        return dataIfPresent(LockQueue.token(lockName)).hasElement();
    }

    private Mono<Requests.Data> dataIfPresent(String path) {
        return requests.read(path, false).onErrorComplete(NoNodeException.class);
    }
}
