package io.reactivelock.spring.client;

import io.reactivelock.LockClientOptions;
import io.reactivelock.spring.internal.LockStore;
import io.reactivelock.spring.internal.PropertyRule;
import io.reactivelock.spring.internal.PropertySetter;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the locks. {@code LockClientOptions}, {@code LockRequest} and {@code RedisLockBackend} validate their
 * ranges.
 *
 * @param store Lock store. Leave it unset to keep the locks in the application's SQL database, which is used if
 *     'reactive-lock-jdbc', 'reactive-lock-postgresql' or 'reactive-lock-mysql' is on the class path. Otherwise, the
 *     default is Redis.
 * @param keyPrefix Prefix of all Redis keys and channels: 1 to 64 letters, digits and '. _ : -'. Services with the same
 *     prefix share lock names.
 * @param initializeSchema When to create the tables and routines of the locks and the guard.
 * @param warmUp Whether to connect before the application is ready, and whether startup fails without a connection.
 * @param warmUpTimeout Maximum time that startup waits for the connections.
 * @param redis Redis settings of the locks.
 * @param replicas Replica acknowledgement of grants.
 * @param client Settings of the lock client.
 * @param defaults Settings of every lock, unless its profile overrides them.
 * @param profiles Lock settings by profile name. A profile inherits unset values from the defaults.
 */
@ConfigurationProperties("reactive-lock")
record ReactiveLockProperties(
        @Nullable LockStore store,
        @DefaultValue(DEFAULT_KEY_PREFIX) String keyPrefix,
        @DefaultValue("always") InitializeSchema initializeSchema,
        @DefaultValue("on") WarmUp warmUp,
        @DefaultValue("10s") Duration warmUpTimeout,
        @DefaultValue Redis redis,
        @DefaultValue Replicas replicas,
        @DefaultValue Client client,
        @DefaultValue Terms defaults,
        @DefaultValue Map<String, Terms> profiles) {
    private static final String DEFAULT_KEY_PREFIX = "lock";

    ReactiveLockProperties {
        keyPrefix = keyPrefix.isEmpty() ? DEFAULT_KEY_PREFIX : keyPrefix;
    }

    /** Modes for connecting at startup. */
    enum WarmUp {
        /** Connects on the first acquire, within its wait time. */
        OFF,
        /** Connects at startup if the application uses locks, and logs a warning if the backend is unreachable. */
        ON,
        /** Connects at startup, and fails to start if the backend is unreachable. */
        REQUIRED
    }

    /**
     * Redis settings of the locks.
     *
     * @param url URL of the Redis for the locks, standalone or behind Sentinel, such as
     *     'rediss://user:password@host:6379/0'. Defaults to the application's Redis, 'spring.data.redis'.
     * @param claimTime Time that a waiter has to claim a lock after a hand-off, from 10 ms to 1 minute.
     * @param legacyKeyPrefix Key prefix of first-release clients during a rolling upgrade. If set, each lock is taken
     *     in both key formats.
     */
    record Redis(
            @Nullable String url,
            @DefaultValue("1s") Duration claimTime,
            @Nullable String legacyKeyPrefix) {
        /** Omits the URL, which may contain a password. */
        @Override
        public String toString() {
            return "Redis[claimTime=" + claimTime + ", legacyKeyPrefix=" + legacyKeyPrefix + ']';
        }
    }

    /**
     * Replica acknowledgement of grants.
     *
     * @param count Number of replicas that must acknowledge a grant, or 0 for none. Not supported on a Cluster.
     * @param timeout Maximum time that a grant waits for the replicas.
     */
    record Replicas(
            @DefaultValue("0") Integer count,
            @DefaultValue("1s") Duration timeout) {}

    /**
     * Settings of the lock client.
     *
     * @param minBackOff Initial bound of the random delay between two attempts of an acquire.
     * @param maxBackOff Maximum bound of the random delay between two attempts of an acquire.
     * @param maxWaiters Maximum number of waiting acquires. Further acquires fail at once.
     * @param localHandOffLeases Maximum number of consecutive leases that pass a lock on within this instance, without
     *     the server.
     * @param localHandOffTime Maximum time that a lock is passed on within this instance, without the server.
     * @param disposeTimeout Maximum time that shutdown waits for held locks to be released.
     * @param suspendDetection Whether to treat leases as lost when the wall clock jumps ahead, as it does after a
     *     machine was suspended.
     */
    record Client(
            @DefaultValue("20ms") Duration minBackOff,
            @DefaultValue("1s") Duration maxBackOff,
            @DefaultValue("100000") Integer maxWaiters,
            @DefaultValue("100") Integer localHandOffLeases,
            @DefaultValue("50ms") Duration localHandOffTime,
            @DefaultValue("5s") Duration disposeTimeout,
            @DefaultValue("true") Boolean suspendDetection) {
        private static final String PREFIX = "reactive-lock.client.";

        LockClientOptions options() {
            LockClientOptions options = new PropertySetter<>(PREFIX, withBackOff(LockClientOptions.defaults()))
                    .set(
                            "local-hand-off-leases",
                            localHandOffLeases,
                            (all, leases) -> all.localHandOff(leases, all.localHandOffTime()))
                    .set(
                            "local-hand-off-time",
                            localHandOffTime,
                            (all, time) -> all.localHandOff(localHandOffLeases, time))
                    .set("max-waiters", maxWaiters, LockClientOptions::maxWaiters)
                    .set("dispose-timeout", disposeTimeout, LockClientOptions::disposeTimeout)
                    .result();
            return suspendDetection ? options : options.withoutSuspendDetection();
        }

        /** Applies both bounds. If they conflict, the exception names the property that the application set. */
        private LockClientOptions withBackOff(LockClientOptions defaults) {
            boolean isMinSet = !minBackOff.equals(defaults.minBackOff());
            return PropertyRule.apply(
                    PREFIX + (isMinSet ? "min-back-off" : "max-back-off"),
                    isMinSet ? minBackOff : maxBackOff,
                    () -> defaults.backOff(minBackOff, maxBackOff));
        }
    }

    /**
     * Settings of a lock.
     *
     * @param leaseTime Time after which the server frees a lock that is not renewed, for example after a crash.
     * @param waitTime Maximum time that an acquire keeps trying, and that any call waits for the server's reply.
     * @param maxHold Maximum time that a lock may be held, renewals included. Defaults to 1 hour, and to 24 hours
     *     for a scheduled method. A leader has no default limit.
     * @param holdAtLeast Minimum time that a lock stays taken, even if it is released sooner. At most the lease time.
     * @param renewal Whether to renew leases.
     * @param renewalInterval Time between renewals. Defaults to a third of the lease time.
     * @param driftMargin Time by which the client treats a lease as expired earlier than the server. Defaults to 2 % of
     *     the lease time plus 5 ms.
     */
    record Terms(
            @Nullable Duration leaseTime,
            @Nullable Duration waitTime,
            @Nullable Duration maxHold,
            @Nullable Duration holdAtLeast,
            @Nullable Boolean renewal,
            @Nullable Duration renewalInterval,
            @Nullable Duration driftMargin) {}
}
