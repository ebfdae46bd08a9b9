package io.reactivelock.zookeeper;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Proves without a read that a new node is the first in its container.
 *
 * <p>Every creation in a container uses one sequence number, whether for a waiter, a raised token or a foreign node. So
 * if a node was alone and is gone, the node with the next number is the first.
 *
 * <p>Numbers restart when a container is deleted and created again. A watch on the container rules that out, because
 * ZooKeeper delivers an event before the reply to any later write. A change of the connection ends all proofs.
 *
 * <p>A failed proof costs a round trip, and a watch costs a request. A container is therefore watched only after this
 * session has used it twice in a row.
 */
final class VacantContainers implements Watcher {
    private static final int REMEMBERED = 10_000;
    private static final long UNWATCHED = Long.MAX_VALUE;
    private static final Logger LOG = Loggers.getLogger(VacantContainers.class);

    private final Requests requests;

    /** By path, least recently used first. Guarded by this, like the fields of the values. */
    private final Map<String, Series> containers = new LinkedHashMap<>(16, 0.75f, true);

    VacantContainers(Requests requests) {
        this.requests = requests;
    }

    /**
     * A node that was alone in its container.
     *
     * @param number the node's sequence number
     * @param nextNumber the sequence number of the container's next node
     * @param transaction the ID of the transaction that created the node
     */
    record LoneNode(int number, int nextNumber, long transaction) {}

    /** Nodes of this session that followed each other in one container. */
    private static final class Series {
        LoneNode last;
        boolean watchRequested;

        /** The ID of the transaction that created the watched container. */
        long containerCreated = UNWATCHED;

        Series(LoneNode last) {
            this.last = last;
        }

        boolean isContinuedBy(LoneNode node) {
            return node.number == last.nextNumber && node.transaction > last.transaction;
        }
    }

    /** Returns the container's last node if {@link #provesFirst} will probably succeed for the next one, or null. */
    synchronized @Nullable LoneNode predecessor(String container) {
        Series series = containers.get(container);
        return series != null && series.containerCreated != UNWATCHED ? series.last : null;
    }

    /**
     * Returns true if the container was certainly empty when the node was created. Otherwise forgets the container.
     *
     * @param predecessor the result of {@link #predecessor} before the node was requested. A node that went later may
     *     have stored a raised token in between
     */
    synchronized boolean provesFirst(String container, LoneNode predecessor, LoneNode node) {
        Series series = containers.get(container);
        if (series != null
                && series.last.equals(predecessor)
                && series.containerCreated <= predecessor.transaction
                && series.isContinuedBy(node)) {
            return true;
        }
        containers.remove(container);
        return false;
    }

    /** Records that the node is gone. */
    void vacated(String container, LoneNode node) {
        Series unwatched = extend(container, node);
        if (unwatched != null) {
            requests.watch(container, this)
                    .subscribe(
                            stat -> watched(unwatched, stat),
                            e -> LOG.debug("Could not watch the container {}: {}", container, e.getMessage()));
        }
    }

    /** Adds the node to its series or starts a new one. Returns the series if it needs a watch. */
    private synchronized @Nullable Series extend(String container, LoneNode node) {
        Series series = containers.get(container);
        if (series == null || !series.isContinuedBy(node)) {
            containers.put(container, new Series(node));
            if (containers.size() > REMEMBERED) {
                containers.remove(containers.keySet().iterator().next());
            }
            return null;
        }
        series.last = node;
        boolean needsWatch = !series.watchRequested;
        series.watchRequested = true;
        return needsWatch ? series : null;
    }

    private synchronized void watched(Series series, Stat container) {
        if (container.getDataLength() == 0) { // a read must report foreign data (A9)
            series.containerCreated = container.getCzxid();
        }
    }

    @Override
    public synchronized void process(WatchedEvent event) {
        if (event.getType() == EventType.None) {
            containers.clear();
        } else {
            containers.remove(event.getPath());
        }
    }
}
