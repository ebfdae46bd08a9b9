package io.reactivelock.speed.subject;

import io.lettuce.core.RedisURI;
import io.reactivelock.speed.subject.ThreadOwnedLocks.ThreadOwnedLock;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.integration.support.locks.DistributedLock;

/** Spring Integration's registry for Redis. */
final class SpringIntegration {
    private SpringIntegration() {}

    private static ThreadOwnedLock lock(DistributedLock lock) {
        return new ThreadOwnedLock() {
            @Override
            public boolean tryLock() throws InterruptedException {
                return lock.tryLock(Subject.WAIT_TIME.toMillis(), TimeUnit.MILLISECONDS);
            }

            @Override
            public void unlock() {
                lock.unlock();
            }
        };
    }

    static MeasuredLock redis(String uri, Duration leaseTime) {
        RedisURI address = RedisURI.create(uri);
        LettuceConnectionFactory connections = new LettuceConnectionFactory(address.getHost(), address.getPort());
        connections.afterPropertiesSet();
        connections.start();
        RedisLockRegistry registry = new RedisLockRegistry(connections, "benchmark", leaseTime);
        registry.setRedisLockType(RedisLockType.PUB_SUB_LOCK);
        return new ThreadOwnedLocks(name -> lock(registry.obtain(name)), () -> {
            registry.destroy();
            connections.destroy();
        });
    }
}
