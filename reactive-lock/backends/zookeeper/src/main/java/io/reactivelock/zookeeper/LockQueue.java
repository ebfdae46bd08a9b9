package io.reactivelock.zookeeper;

import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The content of a lock's container.
 *
 * @param nodes the holder, followed by the waiters in order
 * @param raised whether the container stores a raised token
 */
record LockQueue(List<LockNode> nodes, boolean raised) {
    static final String ROOT = "/reactive-lock";

    static final LockQueue EMPTY = new LockQueue(List.of(), false);

    private static final String TOKEN = "token";

    /** Returns the path of a lock. The name is encoded, because ZooKeeper forbids some characters, "." and "..". */
    static String container(String lockName) {
        return ROOT + "/" + encoded(lockName);
    }

    static String encoded(String lockName) {
        return URLEncoder.encode(lockName, StandardCharsets.UTF_8).replace(".", "%2E");
    }

    /** Returns the path of the last raised token. That node also keeps the container from being deleted. */
    static String token(String lockName) {
        return container(lockName) + "/" + TOKEN;
    }

    /**
     * Parses a container and sorts its nodes by number. {@link QueueOrder} corrects that order if necessary.
     *
     * @throws LockBackendException if the container has foreign data or a foreign node
     */
    static LockQueue of(String lockName, Requests.Children children) {
        if (children.stat().getDataLength() > 0) {
            throw foreign(lockName);
        }
        List<LockNode> nodes = new ArrayList<>(children.names().size());
        for (String name : children.names()) {
            if (LockNode.isName(name)) {
                nodes.add(LockNode.of(name));
            } else if (!name.equals(TOKEN)) {
                throw foreign(lockName);
            }
        }
        nodes.sort(Comparator.comparingInt(LockNode::number));
        boolean raised = nodes.size() < children.names().size();
        return new LockQueue(List.copyOf(nodes), raised);
    }

    static LockBackendException foreign(String lockName) {
        return new LockBackendException(
                lockName,
                Kind.PERMANENT,
                "the node " + container(lockName) + " has foreign data or children; remove them, or use another chroot",
                null);
    }

    boolean isHeldBy(Holder holder) {
        return !nodes.isEmpty() && nodes.get(0).holder().equals(holder);
    }

    /** Returns the number of nodes before the given node, or -1 if it is not in the queue. */
    int position(LockNode node) {
        return nodes.indexOf(node);
    }

    /**
     * Returns whether the same holder has an earlier node, from an earlier session or a request that lost its reply.
     */
    boolean isDoubled(LockNode node) {
        int position = position(node);
        return position > 0
                && nodes.subList(0, position).stream()
                        .anyMatch(other -> other.holder().equals(node.holder()));
    }
}
