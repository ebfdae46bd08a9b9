package io.reactivelock.speed.subject;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.redisson.api.RLockReactive;
import org.redisson.api.RedissonClient;
import org.redisson.api.RedissonReactiveClient;
import org.redisson.config.Config;
import reactor.core.publisher.Mono;

/**
 * Redisson's reactive lock with default settings. Each acquire passes a unique thread id, because two chains on one
 * thread would otherwise both own the lock. No lease time is passed, so the watchdog renews the lock, as Reactive Lock
 * does.
 */
public final class Redisson implements MeasuredLock {
    /** The lease time with which the watchdog renews a lock. */
    public static final long RENEWED = -1;

    @FunctionalInterface
    private interface Kind {
        RLockReactive get(RedissonReactiveClient redisson, String name);
    }

    private final RedissonClient client;
    private final RedissonReactiveClient reactive;
    private final Kind kind;
    private final AtomicLong threads = new AtomicLong();

    private Redisson(String uri, Duration leaseTime, Kind kind) {
        this.client = client(uri, leaseTime);
        this.reactive = client.reactive();
        this.kind = kind;
    }

    /** Connects a client whose watchdog renews each lock for the given lease time. */
    public static RedissonClient client(String uri, Duration leaseTime) {
        Config config = new Config();
        config.setLockWatchdogTimeout(leaseTime.toMillis());
        config.useSingleServer().setAddress(uri);
        return org.redisson.Redisson.create(config);
    }

    static Redisson plain(String uri, Duration leaseTime) {
        return new Redisson(uri, leaseTime, RedissonReactiveClient::getLock);
    }

    static Redisson fair(String uri, Duration leaseTime) {
        return new Redisson(uri, leaseTime, RedissonReactiveClient::getFairLock);
    }

    @Override
    public Mono<HeldLock> acquire(String name) {
        return Mono.defer(() -> {
            RLockReactive lock = kind.get(reactive, name);
            long thread = threads.incrementAndGet();
            return lock.tryLock(Subject.WAIT_TIME.toMillis(), RENEWED, TimeUnit.MILLISECONDS, thread)
                    .flatMap(granted -> granted ? Mono.just(() -> lock.unlock(thread)) : NotHeld.error(name));
        });
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
