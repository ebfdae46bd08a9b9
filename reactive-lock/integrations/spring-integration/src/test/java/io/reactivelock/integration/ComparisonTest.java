package io.reactivelock.integration;

import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.integration.Worker.canTake;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.reactivelock.integration.Deployment.Kind;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.ExpirableLockRegistry;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * The same scenarios on each registry. The differences that users meet most are listed in docs/coming-from.md.
 */
@Tag("nightly")
@ParameterizedClass
@EnumSource
@DisplayName("Spring's registries and this registry")
@SuppressWarnings("LockNotBeforeTry") // the tests call lock and unlock as separate steps
class ComparisonTest {
    private static Servers servers;
    private static LettuceConnectionFactory redis;

    private final Kind kind;

    @AutoClose
    private final Deployment deployment;

    private final RenewableLockRegistry<DistributedLock> registry;
    private final DistributedLock lock;
    private final DistributedLock rival;

    ComparisonTest(Kind kind) {
        this.kind = kind;
        deployment = new Deployment(kind, servers, new StringRedisTemplate(redis));
        registry = deployment.instance.registry();
        lock = registry.obtain("key");
        rival = deployment.rival.registry().obtain("key");
    }

    @BeforeAll
    static void connect() {
        servers = new Servers();
        redis = new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(
                RedisServer.shared().uri()));
        redis.afterPropertiesSet();
    }

    @AfterAll
    static void disconnect() {
        redis.destroy();
        servers.close();
    }

    private boolean isOurs() {
        return registry instanceof LeaseLockRegistry;
    }

    @Test
    void admitOneTaskAtATimeInPoolsAndOnVirtualThreads() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        for (ExecutorService pool :
                List.of(Executors.newWorkStealingPool(4), Executors.newVirtualThreadPerTaskExecutor())) {
            List<Callable<Integer>> tasks = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                var instance = i % 2 == 0 ? deployment.instance : deployment.rival;
                tasks.add(() -> instance.registry().executeLocked("key", () -> {
                    int together = inside.incrementAndGet();
                    Thread.sleep(2);
                    inside.decrementAndGet();
                    return together;
                }));
            }
            for (Future<Integer> task : pool.invokeAll(tasks, 2, MINUTES)) {
                assertThat(task.get()).isOne();
            }
            pool.shutdown();
        }
    }

    @Test
    void keepTheLockOfAThreadAfterTheShutdown() throws Exception {
        Worker<Boolean> holder = Worker.start(() -> {
            lock.lock(ofHours(1));
            deployment.instance.shutdown().run();
            boolean taken = canTake(rival);
            if (registry instanceof LeaseLockRegistry ours) {
                ours.lease("key").holdAtMostFor(ZERO); // ends the client, which waits for the thread
            }
            return taken;
        });
        assertThat(holder.result()).isFalse();
    }

    @Test
    void waitThroughAnOutage() throws Exception {
        assertThat(canTake(lock)).isTrue();
        deployment.network.refuse();
        deployment.network.cut(Cut.RESET);
        Thread.sleep(600); // Hikari checks a connection only after 500 ms without use

        Worker<Boolean> waiter = Worker.start(() -> registry.executeLocked("key", ofMinutes(2), () -> true));
        Thread.sleep(300);
        boolean gaveUp = waiter.task().isDone();
        deployment.network.heal();

        if (gaveUp && kind == Kind.REDIS) { // Lettuce does not always keep a command until it has reconnected
            assertThatThrownBy(waiter::result).hasCauseInstanceOf(CannotAcquireLockException.class);
        } else {
            assertThat(waiter.result()).isTrue();
        }
    }

    @Test
    void storeTheTimeOfRenewLockAndOfAReentry() {
        lock.lock();
        registry.renewLock("key", ofHours(2));
        assertThat(deployment.timeLeft()).isGreaterThan(ofHours(1));

        lock.lock(ofMinutes(30));
        assertThat(deployment.timeLeft()).isBetween(ofMinutes(20), ofMinutes(30));
        lock.unlock();
        lock.unlock();
    }

    @Test
    void findAtTheNextHeartbeatThatARivalHasALostKey() throws Exception {
        lock.lock();
        deployment.loseKeys();
        rival.lock();

        if (isOurs()) {
            assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
        } else {
            assertThat(lock.tryLock()).isFalse();
        }
        assertThatThrownBy(() -> registry.renewLock("key")).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(lock::unlock)
                .isInstanceOf(ConcurrentModificationException.class)
                .hasMessageStartingWith("Lock was released in the store due to expiration.");
        assertThat(canTake(lock)).isFalse();
        rival.unlock();
    }

    @Test
    void endALeadershipAfterARivalHasTakenALostKey() {
        try (Contender leader = new Contender(registry)) {
            waitUntil(leader::leads);
            DistributedLock role = deployment.rival.registry().obtain(Contender.ROLE);
            waitUntil(() -> {
                deployment.loseKeys();
                return role.tryLock();
            });
            waitUntil(() -> !leader.leads());
            role.unlock();
        }
    }

    @Test
    void differInAReentryAfterALossWithoutARival() {
        lock.lock();
        deployment.loseKeys();

        if (isOurs()) {
            assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class);
            assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
        } else {
            lock.lock();
            lock.unlock();
            lock.unlock();
        }
    }

    @Test
    void leaveNothingOfOneTimeKeysAndHaveOneLockPerKey() throws Exception {
        assertThat(registry.obtain("key")).isSameAs(lock).isNotEqualTo(rival).isNotEqualTo(registry.obtain("other"));
        for (int i = 0; i < 10; i++) {
            registry.executeLocked(UUID.randomUUID().toString(), () -> {});
        }
        ((ExpirableLockRegistry<?>) registry).expireUnusedOlderThan(0);

        assertThat(deployment.keptForever()).isZero();
    }

    @Test
    void differInCallsOfAnotherThread() throws Exception {
        lock.lock();
        Worker.start(() -> {
                    Throwable renewal = catchThrowable(() -> registry.renewLock("key"));
                    assertThat(renewal instanceof IllegalMonitorStateException).isEqualTo(kind != Kind.REDIS);
                    return assertThatThrownBy(lock::unlock)
                            .isInstanceOf(
                                    kind == Kind.REDIS
                                            ? IllegalStateException.class
                                            : IllegalMonitorStateException.class);
                })
                .result();
        lock.unlock();
    }
}
