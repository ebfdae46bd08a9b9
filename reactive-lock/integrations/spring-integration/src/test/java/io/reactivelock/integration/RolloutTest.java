package io.reactivelock.integration;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.integration.Worker.canTake;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testservers.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("A LeaseLockRegistry that also takes the lock of Spring's registry")
@SuppressWarnings("LockNotBeforeTry") // the tests call lock and unlock as separate steps
@Tag("full")
class RolloutTest {
    /** A time to live that a test sets when its preparation is over. */
    private static final Duration SHORT = Duration.ofSeconds(1);

    private static Servers servers;
    private static LettuceConnectionFactory redis;
    private static LockClient locks;

    private final String prefix = UUID.randomUUID().toString();
    private final LockRequest template =
            LockRequest.of(prefix).leaseTime(PATIENCE).waitTime(PATIENCE).renewalInterval(Duration.ofMillis(120));
    private final List<RedisLockRegistry> opened = new ArrayList<>();

    enum Old {
        REDIS,
        JDBC
    }

    @BeforeAll
    static void connect() {
        servers = new Servers();
        redis = new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(
                RedisServer.shared().uri()));
        redis.afterPropertiesSet();
        locks = LockClient.create(servers.redisBackend());
    }

    @AfterEach
    void destroyRegistries() {
        opened.forEach(RedisLockRegistry::destroy);
    }

    @AfterAll
    static void close() {
        locks.close().block(PATIENCE);
        redis.destroy();
        servers.close();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("excludes an old instance in both directions, which it does not without the option")
    void excludesAnOldInstanceInBothDirections(Old kind) throws Exception {
        UUID key = UUID.randomUUID();
        Lock old = oldRegistry(kind).obtain(key.toString());
        Lock both = migrating(kind).obtain(key);
        Lock onlyNew = LeaseLockRegistry.create(locks, template).obtain(key);

        old.lock();
        assertThat(canTake(onlyNew)).as("the control").isTrue();
        assertThat(canTake(both)).isFalse();
        assertThat(both.tryLock(150, MILLISECONDS)).isFalse();
        old.unlock();

        both.lock();
        assertThat(canTake(old)).isFalse();
        assertThat(canTake(onlyNew)).isFalse();
        both.unlock();
        assertThat(canTake(old)).isTrue();

        onlyNew.lock();
        assertThat(canTake(both)).isFalse();
        assertThat(canTake(old)).as("the failed try keeps no old lock").isTrue();
        onlyNew.unlock();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("keeps the old lock alive while the thread works, and reports its loss")
    void renewsTheOldLockAndReportsItsLoss(Old kind) {
        LeaseLockRegistry registry = migrating(kind);
        Lock lock = registry.obtain("key");
        lock.lock();
        shortenOldLock(kind);
        waitUntil(() -> oldLockLastsOverAMinute(kind));

        deleteOldLock(kind);
        waitUntil(() -> isLost(registry, PATIENCE));
        assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
        Lease lease = registry.lease("key");
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
        assertThat(lease.isValid()).isFalse();
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("frees the old lock when an interrupt ends the wait for the new one")
    void freesTheOldLockAfterAnInterrupt(Old kind) throws Exception {
        Lock onlyNew = LeaseLockRegistry.create(locks, template).obtain("key");
        Lock both = migrating(kind).obtain("key");
        onlyNew.lock();
        Worker<?> waiter = Worker.start(
                () -> assertThatThrownBy(both::lockInterruptibly).isInstanceOf(InterruptedException.class));
        waitUntil(() -> oldLockLastsOverAMinute(kind));
        waiter.thread().interrupt();
        waiter.result();

        Lock old = oldRegistry(kind).obtain("key");
        assertThat(old.tryLock(1, MINUTES)).isTrue();
        old.unlock();
        onlyNew.unlock();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("has one leader among an old and a new initiator, and two without the option")
    void hasOneLeaderAmongOldAndNewInstances(Old kind) {
        try (Contender old = new Contender(oldRegistry(kind))) {
            waitUntil(old::leads);
            try (Contender control = new Contender(LeaseLockRegistry.create(locks, template))) {
                waitUntil(control::leads);
                assertThat(old.leads()).isTrue();
            }
            try (Contender current = new Contender(migrating(kind))) {
                current.awaitRefusals();
                assertThat(current.leads()).isFalse();

                old.initiator.stop();
                waitUntil(() -> current.leads() && !old.leads());
                old.initiator.start();
                old.awaitRefusals();
                assertThat(old.leads()).isFalse();
            }
            waitUntil(old::leads);
        }
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("gives the old lock the time of renewLock before that call returns")
    void passesRenewLockOnToTheOldLock(Old kind) {
        LeaseLockRegistry registry = migrating(kind);
        Lock lock = registry.obtain("key");
        registry.obtain("key").lock(Duration.ofSeconds(59));
        assertThat(oldLockLastsOverAMinute(kind)).isFalse();
        registry.renewLock("key", Duration.ofMinutes(10));
        assertThat(oldLockLastsOverAMinute(kind)).isTrue();
        lock.unlock();
    }

    @Test
    @DisplayName("survives a failed renewal of the old lock")
    void survivesAFailedRenewalOfTheOldLock() {
        AtomicInteger renewals = new AtomicInteger();
        Lock lock = withRenewal(locks, ttl -> {
                    if (renewals.incrementAndGet() == 1) {
                        throw new DataAccessResourceFailureException("connection reset");
                    }
                })
                .obtain("key");
        lock.lock();
        waitUntil(() -> renewals.get() > 2);
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
        lock.unlock();
    }

    @Test
    @DisplayName("counts the old lock as lost when its renewal hangs for the time to live")
    void losesTheOldLockIfItsRenewalHangs() {
        Semaphore reply = new Semaphore(0);
        LockClient timeless = clientOn(VirtualTimeScheduler.create());
        LeaseLockRegistry registry = withRenewal(timeless, ttl -> {
            if (ttl.equals(SHORT)) {
                reply.acquireUninterruptibly();
            }
        });
        Lock lock = registry.obtain("key");
        lock.lock();
        Lease lease = registry.lease("key");

        waitUntil(() -> isLost(registry, SHORT));

        assertThat(lease.isValid()).as("only the old lock is lost").isTrue();
        reply.release(1_000);
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
        timeless.close().block(PATIENCE);
    }

    @Test
    @DisplayName("lets the old lock expire after maxHold, although the thread hangs")
    void letsTheOldLockExpireAfterMaxHold() {
        Duration maxHold = Duration.ofSeconds(3);
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        LockClient client = clientOn(time);
        Lock hung = LeaseLockRegistry.create(client, template.maxHold(maxHold))
                .alsoLock(oldRegistry(Old.REDIS))
                .obtain("key");
        hung.lock();
        shortenOldLock(Old.REDIS);
        waitUntil(() -> oldLockLastsOverAMinute(Old.REDIS));

        time.advanceTimeBy(maxHold);

        // A last renewal may be on its way. Further ones would keep restoring the time to live.
        StringRedisTemplate keys = new StringRedisTemplate(redis);
        waitUntil(() -> {
            if (oldLockLastsOverAMinute(Old.REDIS)) {
                keys.expire(prefix + ":key", SHORT);
            }
            return !keys.hasKey(prefix + ":key");
        });
        assertThatThrownBy(hung::unlock).isInstanceOf(ConcurrentModificationException.class);
        client.close().block(PATIENCE);
    }

    /** Returns a client whose leases age only when the test moves the time. The old lock stays in real time. */
    private static LockClient clientOn(VirtualTimeScheduler time) {
        return LockClient.create(
                InMemoryLockBackend.create(time), LockClientOptions.defaults().scheduler(time));
    }

    private static boolean isLost(LeaseLockRegistry registry, Duration ttl) {
        try {
            registry.renewLock("key", ttl);
            return false;
        } catch (IllegalStateException lost) {
            return true;
        }
    }

    private LeaseLockRegistry migrating(Old kind) {
        return LeaseLockRegistry.create(locks, template).alsoLock(oldRegistry(kind));
    }

    private LeaseLockRegistry withRenewal(LockClient client, Consumer<Duration> beforeRenewal) {
        return LeaseLockRegistry.create(client, template).alsoLock(new JdbcLockRegistry(repository()) {
            @Override
            public void renewLock(Object key, Duration ttl) {
                beforeRenewal.accept(ttl);
                super.renewLock(key, ttl);
            }
        });
    }

    private RenewableLockRegistry<DistributedLock> oldRegistry(Old kind) {
        if (kind == Old.JDBC) {
            return new JdbcLockRegistry(repository(), PATIENCE);
        }
        RedisLockRegistry registry = new RedisLockRegistry(redis, prefix, PATIENCE);
        opened.add(registry);
        return registry;
    }

    private DefaultLockRepository repository() {
        DefaultLockRepository repository = new DefaultLockRepository(servers.jdbc);
        repository.setRegion(prefix);
        repository.setTransactionManager(new JdbcTransactionManager(servers.jdbc));
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();
        return repository;
    }

    private void shortenOldLock(Old kind) {
        boolean found = kind == Old.REDIS
                ? new StringRedisTemplate(redis).expire(prefix + ":key", Duration.ofSeconds(50))
                : sql().update(
                                        "UPDATE int_lock SET expired_after = timezone('UTC', now()) + interval '50 s'"
                                                + " WHERE region = ?",
                                        prefix)
                        == 1;
        assertThat(found).isTrue();
    }

    private boolean oldLockLastsOverAMinute(Old kind) {
        String query = "SELECT count(*) > 0 FROM int_lock"
                + " WHERE region = ? AND expired_after > timezone('UTC', now()) + interval '60 s'";
        return kind == Old.REDIS
                ? new StringRedisTemplate(redis).getExpire(prefix + ":key") > 60
                : sql().queryForObject(query, Boolean.class, prefix);
    }

    private void deleteOldLock(Old kind) {
        if (kind == Old.REDIS) {
            new StringRedisTemplate(redis).delete(prefix + ":key");
        } else {
            sql().update("DELETE FROM int_lock WHERE region = ?", prefix);
        }
    }

    private static JdbcTemplate sql() {
        return new JdbcTemplate(servers.jdbc);
    }
}
