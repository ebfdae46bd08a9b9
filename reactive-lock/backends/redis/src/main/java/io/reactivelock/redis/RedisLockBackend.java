package io.reactivelock.redis;

import static io.reactivelock.redis.RedisTopology.CLUSTER;
import static io.reactivelock.redis.RedisTopology.ONE_MASTER;
import static java.util.Objects.requireNonNull;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.reactivelock.Holder;
import io.reactivelock.shared.internal.TypedInput;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Locks on Redis 6.2 or newer: standalone, behind Sentinel, or a Cluster.
 *
 * <pre>{@code
 * RedisClient redisClient = RedisClient.create("redis://localhost"); // yours, never closed here
 * LockClient locks = LockClient.create(RedisLockBackend.create(redisClient));
 * }</pre>
 *
 * <p>The backend opens three connections on first use, without blocking: for commands, renewals and pub/sub. Keep
 * Lettuce's auto-reconnect on. Results arrive on Lettuce's I/O threads; do not block them. This class is thread-safe.
 * {@link #close()} closes the connections and clients that the backend has created. Your own stay open.
 *
 * <p>Outside a Cluster, the backend replaces its own connections when the server rejects writes or stays silent for
 * five seconds. Redis replicates after it has answered, so {@linkplain Consistency#FAILOVER_CAN_GRANT_TWICE a failover
 * can grant a lock twice}. Protect your data with a fencing guard.
 *
 * <p>See {@code docs/stores/redis.md} for stored data, permissions, limits and managed services.
 */
public final class RedisLockBackend extends DelegatingLockBackend implements WaitQueue {
    private final RedisConnections connections;
    private final RedisOptions options;
    private final RedisLocks locks;
    private final RedisSignals signals;

    /** Spares the checks of idle waiters in a Cluster. Null on a single master, and with a legacy key prefix. */
    private final @Nullable ClusterWaiters cluster;

    private RedisLockBackend(RedisConnections connections, RedisOptions options) {
        super(new RedisLocks(connections, options));
        this.connections = connections;
        this.options = options;
        this.locks = (RedisLocks) backend();
        LocalTurns turns = new LocalTurns();
        Scheduler timer = connections.timer;
        this.cluster = connections.topology == CLUSTER && options.legacyKeyPrefix() == null
                ? new ClusterWaiters(
                        locks, new NodeHeartbeats(connections.renewals, locks.channel, timer), turns, timer)
                : null;
        this.signals = new RedisSignals(
                requireNonNull(connections.pubSub),
                locks.channel,
                turns,
                cluster == null ? message -> false : cluster::onMessage);
    }

    static RedisLockBackend on(RedisConnections connections) {
        return new RedisLockBackend(connections, RedisOptions.DEFAULTS);
    }

    /**
     * Creates a backend with its own Redis clients, as {@link #create(RedisURI)} does.
     *
     * @param uri a Redis URI, such as {@code redis://localhost:6379}; see {@link RedisURI} for Sentinel
     * @return the backend
     * @throws IllegalArgumentException if the URI is invalid
     */
    public static RedisLockBackend create(String uri) {
        return create(TypedInput.parseAddress(
                requireNonNull(uri, "uri"),
                RedisLockBackend::parse,
                "the URI must be a Redis URI such as redis://localhost:6379, rediss://user:password@localhost:6379/0 or"
                        + " redis-sentinel://localhost:26379#mymaster. A host name may contain letters, digits, '-'"
                        + " and '.'. Percent-encode other characters in a password, for example '#' as %23"));
    }

    /** Rejects a URI whose port or password Lettuce mistakes for the host, because connection errors show the host. */
    private static RedisURI parse(String text) {
        RedisURI uri = RedisURI.create(text);
        String host = uri.getHost();
        if (host != null && (host.matches("[^\\[]*:.*") || text.matches("[^@]*(#.*|\\?[^=]*)@.*"))) {
            throw new IllegalArgumentException();
        }
        return uri;
    }

    /**
     * Creates a backend with two Redis clients of its own, so that renewals share no event loop with other commands.
     *
     * @param uri a standalone server, or the sentinels
     * @return the backend
     */
    public static RedisLockBackend create(RedisURI uri) {
        return on(RedisConnections.of(requireNonNull(uri, "uri")));
    }

    /**
     * Creates a backend that opens its three connections with your client.
     *
     * <p>Netty assigns a client's event loops in turn, so renewals usually get another one than commands. Other
     * connections, reconnects, Sentinel, or a client with a single event loop can break that. If your work may block
     * the thread that delivers leases, use {@link #create(RedisURI)}, or give renewals a second client's connection.
     *
     * @param client a client with a default URI, standalone or behind Sentinel
     * @return the backend
     */
    public static RedisLockBackend create(RedisClient client) {
        return on(RedisConnections.of(requireNonNull(client, "client")));
    }

    /**
     * Creates a backend that opens its three connections with your Cluster client. As with a
     * {@link #create(RedisClient) RedisClient}, renewals usually get other event loops than commands, but not always.
     *
     * @param client the Cluster client
     * @return the backend
     */
    public static RedisLockBackend create(RedisClusterClient client) {
        return on(RedisConnections.of(requireNonNull(client, "client")));
    }

    /**
     * Creates a backend on your connections. Renewals share the first one, so a slow command or a blocked event loop
     * delays them and can cost a lease. Prefer the overload with a connection for renewals.
     *
     * @param connection to the master, with any codec; may be shared, but not with transactions or blocking commands
     * @param pubSub to the same server
     * @return the backend
     * @throws IllegalArgumentException if the codec of {@code pubSub} changes text, so that no hand-off would arrive
     */
    public static RedisLockBackend create(
            StatefulRedisConnection<String, String> connection, StatefulRedisPubSubConnection<String, String> pubSub) {
        return create(connection, connection, pubSub);
    }

    /**
     * Creates a backend on your connections, with a separate one for renewals.
     *
     * @param connection to the master, with any codec; may be shared, but not with transactions or blocking commands
     * @param renewals to the master, for renewals only; ideally from a second client that has no other work
     * @param pubSub to the same server
     * @return the backend
     * @throws IllegalArgumentException if the codec of {@code pubSub} changes text, so that no hand-off would arrive
     */
    public static RedisLockBackend create(
            StatefulRedisConnection<String, String> connection,
            StatefulRedisConnection<String, String> renewals,
            StatefulRedisPubSubConnection<String, String> pubSub) {
        return on(RedisConnections.given(ONE_MASTER, connection, renewals, pubSub));
    }

    /**
     * Creates a backend on your Cluster connections. Renewals share the first one, and its delays. Prefer the overload
     * with a connection for renewals.
     *
     * @param connection with any codec; may be shared
     * @param pubSub to the same Cluster
     * @return the backend
     * @throws IllegalArgumentException if the codec of {@code pubSub} changes text, so that no hand-off would arrive
     */
    public static RedisLockBackend create(
            StatefulRedisClusterConnection<String, String> connection,
            StatefulRedisPubSubConnection<String, String> pubSub) {
        return create(connection, connection, pubSub);
    }

    /**
     * Creates a backend on your Cluster connections, with a separate one for renewals.
     *
     * @param connection with any codec; may be shared
     * @param renewals for renewals only; ideally from a second client that has no other work
     * @param pubSub to the same Cluster
     * @return the backend
     * @throws IllegalArgumentException if the codec of {@code pubSub} changes text, so that no hand-off would arrive
     */
    public static RedisLockBackend create(
            StatefulRedisClusterConnection<String, String> connection,
            StatefulRedisClusterConnection<String, String> renewals,
            StatefulRedisPubSubConnection<String, String> pubSub) {
        return on(RedisConnections.given(CLUSTER, connection, renewals, pubSub));
    }

    /**
     * Creates a backend on a single connection, which renewals share. Without pub/sub there is no queue: waiters poll.
     *
     * @param connection to the master; may be shared, but not with transactions or blocking commands
     * @param keyPrefix as in {@link #keyPrefix(String)}
     * @return a backend without a {@link WaitQueue}
     * @throws IllegalArgumentException if the prefix is invalid
     */
    public static LockBackend polling(StatefulRedisConnection<String, String> connection, String keyPrefix) {
        return polling(RedisConnections.polling(ONE_MASTER, connection), keyPrefix, null);
    }

    /**
     * Creates a polling backend that takes each lock in both key formats, for a rolling upgrade.
     *
     * @param connection as in {@link #polling(StatefulRedisConnection, String)}
     * @param keyPrefix as in {@link #keyPrefix(String)}
     * @param legacyKeyPrefix as in {@link #legacyKeyPrefix(String)}
     * @return a backend without a {@link WaitQueue}
     * @throws IllegalArgumentException if a prefix is invalid, or both are equal
     */
    public static LockBackend polling(
            StatefulRedisConnection<String, String> connection, String keyPrefix, String legacyKeyPrefix) {
        requireNonNull(legacyKeyPrefix, "legacyKeyPrefix");
        return polling(RedisConnections.polling(ONE_MASTER, connection), keyPrefix, legacyKeyPrefix);
    }

    /**
     * Creates a polling backend on a single Cluster connection, which renewals share.
     *
     * @param connection may be shared
     * @param keyPrefix as in {@link #keyPrefix(String)}
     * @return a backend without a {@link WaitQueue}
     * @throws IllegalArgumentException if the prefix is invalid
     */
    public static LockBackend polling(StatefulRedisClusterConnection<String, String> connection, String keyPrefix) {
        return polling(RedisConnections.polling(CLUSTER, connection), keyPrefix, null);
    }

    /**
     * Creates a polling backend on a Cluster that takes each lock in both key formats, for a rolling upgrade.
     *
     * @param connection as in {@link #polling(StatefulRedisClusterConnection, String)}
     * @param keyPrefix as in {@link #keyPrefix(String)}
     * @param legacyKeyPrefix as in {@link #legacyKeyPrefix(String)}
     * @return a backend without a {@link WaitQueue}
     * @throws IllegalArgumentException if a prefix is invalid, or both are equal
     */
    public static LockBackend polling(
            StatefulRedisClusterConnection<String, String> connection, String keyPrefix, String legacyKeyPrefix) {
        requireNonNull(legacyKeyPrefix, "legacyKeyPrefix");
        return polling(RedisConnections.polling(CLUSTER, connection), keyPrefix, legacyKeyPrefix);
    }

    private static LockBackend polling(RedisConnections connections, String prefix, @Nullable String legacyPrefix) {
        return new RedisLocks(connections, RedisOptions.DEFAULTS.withPrefixes(prefix, legacyPrefix));
    }

    /**
     * Sets the prefix of all keys and channels, so that several services on one server have separate lock names. Like
     * every option, it returns a copy that shares the connections: closing either backend closes them for both.
     *
     * @param value 1 to 64 ASCII letters, digits and {@code . _ : -}; default {@code lock}
     * @return a changed copy
     * @throws IllegalArgumentException if the prefix is invalid, or equals the legacy key prefix
     */
    public RedisLockBackend keyPrefix(String value) {
        return new RedisLockBackend(connections, options.withPrefixes(value, options.legacyKeyPrefix()));
    }

    /**
     * Takes each lock in the key format of the first release (f91fa14) too, for a rolling upgrade. Such a backend
     * excludes clients of the first release, and current clients with the same key prefix. First deploy all instances
     * with this option. Remove it once the last lease of an old client has ended. See {@code docs/upgrading.md}.
     *
     * <p>One script call changes both formats atomically, and its fencing token exceeds the last token of each. Waiters
     * check their place instead of sending heartbeats. The Redis user needs access to the keys and channels of both
     * prefixes.
     *
     * @param value the key prefix of the old clients, by default {@code reactive-lock}
     * @return a changed copy
     * @throws IllegalArgumentException if the value is not a valid prefix, or equals the key prefix
     */
    public RedisLockBackend legacyKeyPrefix(String value) {
        requireNonNull(value, "value");
        return new RedisLockBackend(connections, options.withPrefixes(options.keyPrefix(), value));
    }

    /**
     * Sets how long a waiter has to claim a lock that was handed to it, unless its lease time is shorter. A dead waiter
     * delays the others by this time. A waiter that claims too late loses the grant and tries again.
     *
     * @param value 10 ms to 1 minute, in whole milliseconds; default 1 s; well above a round trip plus a GC pause
     * @return a changed copy
     * @throws IllegalArgumentException if the value is out of range
     */
    public RedisLockBackend claimTime(Duration value) {
        return new RedisLockBackend(connections, options.withClaimTime(value));
    }

    /**
     * Sets how long Redis keeps a lock's last fencing token after the lease. The next token is then the server's time.
     * It exceeds all earlier tokens, unless the clock was set back further, or a request had asked for a higher token.
     *
     * @param value 1 minute to 100 days, in whole seconds; default 1 hour. Each name takes about 120 bytes meanwhile
     * @return a changed copy
     * @throws IllegalArgumentException if the value is out of range
     */
    public RedisLockBackend retention(Duration value) {
        return new RedisLockBackend(connections, options.withRetention(value));
    }

    /**
     * Accepts a grant only after replicas have acknowledged it, so that a failover to one of them keeps the lock. The
     * backend releases a grant with too few acknowledgements. The attempt then fails with a transient
     * {@link io.reactivelock.LockBackendException}, and an acquire tries again.
     *
     * <p>Each grant costs a {@code WAIT}, which needs the permission {@code +wait}. Concurrent grants share one. Other
     * commands queue behind it; renewals do not, and need no acknowledgement.
     *
     * @param count 1 or more; with more than the server has, no lock is ever granted
     * @param timeout how long to wait for the replicas: at least 1 ms, and well below your lease times and wait times
     * @return a changed copy
     * @throws IllegalArgumentException if a value is too small
     * @throws IllegalStateException on a Cluster, where {@code WAIT} would have to reach the lock's node
     */
    public RedisLockBackend replicas(int count, Duration timeout) {
        return new RedisLockBackend(connections, options.withReplicas(new Replicas(connections, count, timeout)));
    }

    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        if (cluster != null) {
            return cluster.enqueue(command, checkInterval);
        }
        Mono<AttemptResult> attempt = locks.attempt(command, checkInterval);
        return options.legacyKeyPrefix() == null ? attempt : signals.expectIfQueued(attempt);
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        Mono<Void> leave = locks.leave(name, holder);
        ClusterWaiters waiters = cluster;
        return waiters == null ? leave : leave.doFirst(() -> waiters.forget(holder));
    }

    @Override
    public Flux<WaitSignal> signals() {
        return cluster == null ? signals.signals() : signals.signals().doOnNext(cluster::onSignal);
    }

    /** Empty in a Cluster, where the backend sends its own heartbeat to each node, and with a legacy key prefix. */
    @Override
    public Optional<Mono<Void>> heartbeat() {
        return cluster == null && options.legacyKeyPrefix() == null
                ? Optional.of(locks.heartbeat().doFirst(signals::expectMessage))
                : Optional.empty();
    }

    String channel() {
        return locks.channel;
    }

    @Override
    public Optional<WaitQueue> waitQueue() {
        return Optional.of(this);
    }

    @Override
    public Mono<Void> connect() {
        return signals.connect().then(locks.connect());
    }
}
