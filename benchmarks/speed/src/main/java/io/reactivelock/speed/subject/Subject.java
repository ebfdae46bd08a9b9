package io.reactivelock.speed.subject;

import io.reactivelock.redis.RedisLockBackend;
import java.time.Duration;

/** The lock implementations measured on Redis. */
public enum Subject {
    /** The baseline: {@code SET NX PX}, then a compare-and-delete script, on one connection. No waiting or renewal. */
    BARE_LETTUCE,
    /** Reactive Lock with default options. */
    REACTIVE_LOCK,
    /** {@code RLockReactive} with a thread id passed, renewed by its watchdog. */
    REDISSON,
    /** Redisson's fair lock from {@code getFairLock}, used like {@link #REDISSON}. */
    REDISSON_FAIR,
    /** The blocking, thread-owned {@code RedisLockRegistry}, run on dedicated threads. Pub/sub wakes its waiters. */
    SPRING_INTEGRATION,
    /** ShedLock's core with the commands of its Redis providers. It blocks and cannot wait for a lock. */
    SHEDLOCK;

    /** The lease time of all subjects. */
    public static final Duration LEASE_TIME = Duration.ofSeconds(30);

    /** The wait time of all subjects that can wait. */
    public static final Duration WAIT_TIME = Duration.ofMinutes(2);

    /**
     * Opens a client with its own connections.
     *
     * @param redis the {@code redis://} URI of the server
     * @return the client
     */
    public MeasuredLock open(String redis) {
        return open(redis, LEASE_TIME);
    }

    /**
     * Opens a client with its own connections.
     *
     * @param redis the {@code redis://} URI of the server
     * @param leaseTime how long a lock is kept without renewal
     * @return the client
     */
    public MeasuredLock open(String redis, Duration leaseTime) {
        return switch (this) {
            case BARE_LETTUCE -> new BareLettuce(redis, leaseTime);
            case REACTIVE_LOCK -> new ReactiveLock(RedisLockBackend.create(redis), leaseTime);
            case REDISSON -> Redisson.plain(redis, leaseTime);
            case REDISSON_FAIR -> Redisson.fair(redis, leaseTime);
            case SPRING_INTEGRATION -> SpringIntegration.redis(redis, leaseTime);
            case SHEDLOCK -> ShedLock.redis(redis, leaseTime);
        };
    }
}
