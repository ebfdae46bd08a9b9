package io.reactivelock.zookeeper;

import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.apache.zookeeper.data.ACL;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * A session with the longest timeout that the servers grant. Nodes do not record their lease time, so this timeout is
 * the only bound that holds for the leases of all clients.
 */
final class LongestSession implements ServerSession {
    /** The longest timeout that any backend requests. The servers cut it to their {@code maxSessionTimeout}. */
    static final Duration TIMEOUT = Duration.ofDays(1);

    private final ZooKeeper handle;
    private final Requests requests;
    private final Disposable connecting;

    /**
     * Opens a session.
     *
     * @param patience the time after which a session without a first reply ends. The handle itself would wait for a
     *     silent server for its share of the requested timeout
     */
    LongestSession(Connector connector, Duration patience, List<ACL> acl) throws IOException {
        ZooKeeper opened = connector.connect((int) TIMEOUT.toMillis(), event -> {});
        handle = opened;
        requests = new Requests(opened, acl);
        connecting =
                Mono.delay(patience).filter(due -> opened.getSessionId() == 0).subscribe(due -> Handle.abandon(opened));
    }

    Requests requests() {
        return requests;
    }

    /** Emits this session once it is connected, and its server has caught up with the leader. */
    Mono<LongestSession> synced() {
        return Mono.fromFuture(requests::catchUp, true).thenReturn(this);
    }

    /** Returns the longest lease that any client can have. The session must be connected. */
    Duration longestLease() {
        return SessionLife.longestLease(requests.sessionTimeout());
    }

    /** Returns the size of the largest reply that the handle accepts, in bytes. */
    int largestReply() {
        return handle.getClientConfig()
                .getInt(ZKConfig.JUTE_MAXBUFFER, ZKClientConfig.CLIENT_MAX_PACKET_LENGTH_DEFAULT);
    }

    @Override
    public boolean isOver() {
        return !handle.getState().isAlive();
    }

    /** Leaves the session and its nodes to the servers, which end it after its timeout. */
    void abandon() {
        connecting.dispose();
        Handle.abandon(handle);
    }

    @Override
    public Mono<Void> close() {
        return Handle.close(handle).doFinally(end -> connecting.dispose());
    }
}
