package io.reactivelock.zookeeper;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.reactivelock.zookeeper.Place.Lease;
import io.reactivelock.zookeeper.ZooKeeperLockBackend.Connector;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.data.ACL;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Keeps leases that must outlive their client, such as the lease of a job with {@code holdAtLeast}. (C10)
 *
 * <p>A new session takes over the node and is then abandoned. Its timeout is the remaining lease time, so the servers
 * end the lease on time without a client.
 */
final class OutlivingLeases {
    /** How long a closing client waits for the servers. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final int SESSIONS_AT_A_TIME = 8;

    private final Connector connector;
    private final List<ACL> acl;

    OutlivingLeases(Connector connector, List<ACL> acl) {
        this.connector = connector;
        this.acl = acl;
    }

    /** Fails if a lease may still depend on its old session. Leases that end within one second share a session. */
    Mono<Void> leaveToServers(List<Lease> leases, long now) {
        Collection<List<Lease>> bySecond = leases.stream()
                .filter(lease -> lease.deadline() - now >= 0)
                .collect(Collectors.groupingBy(lease -> NANOSECONDS.toSeconds(lease.deadline() - now)))
                .values();
        return Flux.fromIterable(bySecond)
                .flatMap(group -> leaveTogether(group, now), SESSIONS_AT_A_TIME)
                .then();
    }

    private Mono<Void> leaveTogether(List<Lease> leases, long now) {
        long nanos = leases.stream().mapToLong(Lease::deadline).max().orElseThrow() - now;
        return Mono.fromCallable(
                        () -> new Session(connector, Duration.ofNanos(nanos).plusMillis(1), acl))
                .subscribeOn(Schedulers.boundedElastic())
                .flatMap(session -> take(session, leases)
                        .timeout(PATIENCE)
                        .take(Duration.ofNanos(nanos)) // leases that end meanwhile need no session
                        .doFinally(end -> session.abandon()));
    }

    private static Mono<Void> take(Session session, List<Lease> leases) {
        return Flux.fromIterable(leases)
                .map(Lease::node)
                .flatMap(node -> session.requests
                        .take(node.path(), node.transaction())
                        .retryWhen(QueueRequests.UNTIL_ANSWERED)
                        .onErrorComplete(NoNodeException.class)) // the lease has ended
                .then();
    }
}
