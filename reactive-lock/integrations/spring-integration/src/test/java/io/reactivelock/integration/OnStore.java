package io.reactivelock.integration;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.integration.Worker.canTake;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard;
import io.reactivelock.integration.Application.Work;
import io.reactivelock.spi.LockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.jdbc.metadata.JdbcMetadataStore;
import org.springframework.integration.support.MessageBuilder;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.GenericMessage;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Two instances of an application on a real store. A subclass chooses only the backend. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("LockNotBeforeTry") // the tests call lock and unlock as separate steps
abstract class OnStore {
    private final AtomicInteger waitsOfSecond = new AtomicInteger();
    private Servers servers;
    private LockBackend firstBackend;
    private LockClient firstClient;
    private LockClient secondClient;
    private LeaseLockRegistry first;
    private LeaseLockRegistry second;

    abstract LockBackend backend(Servers on);

    @BeforeAll
    void connect() {
        servers = new Servers();
        firstBackend = backend(servers);
        firstClient = LockClient.create(firstBackend);
        secondClient =
                LockClient.create(backend(servers), LockClientOptions.defaults().observer(new LockObserver() {
                    @Override
                    public void acquireQueued(Acquire acquire) {
                        waitsOfSecond.incrementAndGet();
                    }
                }));
    }

    @BeforeEach
    void createRegistries() {
        LockRequest template = LockRequest.of("app-" + UUID.randomUUID())
                .leaseTime(PATIENCE)
                .waitTime(PATIENCE)
                .renewalInterval(Duration.ofMillis(200));
        first = LeaseLockRegistry.create(firstClient, template);
        second = LeaseLockRegistry.create(secondClient, template);
        waitsOfSecond.set(0);
    }

    @AfterAll
    void close() {
        Mono.when(firstClient.close(), secondClient.close()).block(PATIENCE);
        servers.close();
    }

    @Test
    @DisplayName("elects one leader, with a higher token after a yield and after a stop")
    void electsOneLeaderWithRisingTokens() {
        try (Contender one = new Contender(first)) {
            waitUntil(one::leads);
            try (Contender two = new Contender(second)) {
                two.awaitRefusals();
                assertThat(two.leads()).isFalse();

                // A leader that yields may win again, if the other instance is between two tries.
                waitUntil(() -> {
                    if (one.leads()) {
                        one.initiator.getContext().yield();
                    }
                    return two.leads() && !one.leads();
                });
                one.awaitRefusals();
                assertThat(one.leads()).isFalse();
                assertThat(one.terms).noneMatch(Lease::isValid);
                assertThat(two.term().token().value())
                        .isGreaterThan(one.term().token().value());
            }
            waitUntil(() -> one.leads() && one.term().isValid());
        }
    }

    @Test
    @DisplayName("revokes the leadership after a loss, and lets that instance lead again")
    void revokesTheLeadershipAfterALoss() {
        try (Contender one = new Contender(first)) {
            waitUntil(one::leads);
            Lease lost = one.term();
            assertThat(firstBackend.release(lost.name(), lost.backendHolder()).block(PATIENCE))
                    .isTrue();

            waitUntil(() -> one.terms.size() == 2);
            assertThat(one.revoked).hasValue(1);
            assertThat(lost.isValid()).isFalse();
            assertThat(one.term().token().value()).isGreaterThan(lost.token().value());
        }
    }

    @Test
    @DisplayName("lets two aggregators on one message store release a group once; local locks release it twice")
    void twoAggregatorsReleaseAGroupOnce() throws Exception {
        assertThat(releasesOfOneGroup(first, second)).isOne();
        assertThat(releasesOfOneGroup(new DefaultLockRegistry(), new DefaultLockRegistry()))
                .isEqualTo(2);
    }

    /** Pauses the first instance in its release strategy, until the second has finished or waits for the lock. */
    private int releasesOfOneGroup(LockRegistry<?> left, LockRegistry<?> right) throws Exception {
        waitsOfSecond.set(0);
        Semaphore resume = new Semaphore(0);
        QueueChannel out = new QueueChannel();
        Work pausing = new Work(
                group -> {
                    if (group.size() < 2) {
                        return false;
                    }
                    assertThat(group.getMessages()).hasSize(2);
                    resume.acquireUninterruptibly();
                    return true;
                },
                message -> {},
                out,
                out);
        try (var one = Application.start(left, servers.jdbc, pausing);
                var two = Application.start(right, servers.jdbc, new Work(g -> g.size() >= 2, m -> {}, out, out))) {
            UUID group = UUID.randomUUID();
            send(two, "parts.in", part(group));
            Worker<?> paused = Worker.start(() -> send(one, "parts.in", part(group)));
            waitUntil(() -> resume.hasQueuedThreads() || paused.task().isDone());
            Worker<?> late = Worker.start(() -> send(two, "parts.in", part(group)));
            waitUntil(() -> waitsOfSecond.get() > 0 || late.task().isDone());
            resume.release();
            paused.result();
            late.result();
            return out.getQueueSize();
        }
    }

    @Test
    @DisplayName("lets the duplicate of an idempotent receiver wait for a failing original; local locks discard it")
    void aDuplicateWaitsForAFailingOriginal() throws Exception {
        assertThat(paymentsAfterAFailure(first, second)).isOne();
        assertThat(paymentsAfterAFailure(new DefaultLockRegistry(), new DefaultLockRegistry()))
                .isZero();
    }

    private int paymentsAfterAFailure(LockRegistry<?> left, LockRegistry<?> right) throws Exception {
        waitsOfSecond.set(0);
        Message<String> payment = new GenericMessage<>(UUID.randomUUID().toString());
        Semaphore resume = new Semaphore(0);
        QueueChannel paid = new QueueChannel();
        QueueChannel discarded = new QueueChannel();
        Work failing = new Work(
                group -> false,
                message -> {
                    resume.acquireUninterruptibly();
                    JdbcMetadataStore seen = new JdbcMetadataStore(servers.jdbc);
                    seen.afterPropertiesSet();
                    seen.remove(payment.getPayload());
                    throw new IllegalStateException("declined");
                },
                paid,
                discarded);
        try (var one = Application.start(left, servers.jdbc, failing);
                var two = Application.start(right, servers.jdbc, new Work(g -> false, paid::send, paid, discarded))) {
            Worker<?> original = Worker.start(() -> send(one, "payments.in", payment));
            waitUntil(() -> resume.hasQueuedThreads() || original.task().isDone());
            Worker<?> duplicate = Worker.start(() -> send(two, "payments.in", payment));
            waitUntil(() -> waitsOfSecond.get() > 0 || duplicate.task().isDone());
            resume.release();
            assertThatThrownBy(original::result).hasRootCauseMessage("declined");
            duplicate.result();

            int payments = paid.getQueueSize();
            send(two, "payments.in", payment);
            assertThat(discarded.getQueueSize()).isOne();
            return payments;
        }
    }

    @Test
    @DisplayName("G1 rejects the event loops of Reactor and Netty")
    void rejectsEventLoops() throws Exception {
        Callable<Throwable> rejected = () -> assertThatThrownBy(first.obtain("key")::lock)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("must not run on the event loop")
                .actual();
        Mono.fromCallable(rejected).subscribeOn(Schedulers.parallel()).block(PATIENCE);
        EventLoopGroup netty = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try {
            netty.submit(rejected).get(2, MINUTES);
        } finally {
            netty.shutdownGracefully(0, 2, MINUTES).sync();
        }
        assertThat(canTake(second.obtain("key"))).isTrue();
    }

    @Test
    @DisplayName("loses no update of many virtual threads")
    void losesNoUpdateOfManyThreads() throws Exception {
        int[] counter = {0};
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            List<Future<?>> updates = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                LeaseLockRegistry registry = i % 2 == 0 ? first : second;
                updates.add(threads.submit(() -> registry.executeLocked("counter", () -> {
                    int read = counter[0];
                    Thread.sleep(1);
                    counter[0] = read + 1;
                    return read + 1;
                })));
            }
            for (Future<?> update : updates) {
                update.get(2, MINUTES);
            }
        } finally {
            threads.shutdownNow();
        }
        assertThat(counter[0]).isEqualTo(60);
        assertThat(first.keysInUse() + second.keysInUse()).isZero();
    }

    @Test
    @DisplayName("F5 ends an interrupted wait without a lease, and unlocks on an interrupted thread")
    void anInterruptEndsTheWaitWithoutALease() throws Exception {
        Lock held = first.obtain("key");
        held.lock();
        Worker<?> waiter = Worker.start(() ->
                assertThatThrownBy(second.obtain("key")::lockInterruptibly).isInstanceOf(InterruptedException.class));
        waitUntil(() -> waitsOfSecond.get() > 0);
        waiter.thread().interrupt();
        waiter.result();
        Thread.currentThread().interrupt();
        held.unlock();
        assertThat(Thread.interrupted()).isTrue();

        assertThat(held.tryLock(1, MINUTES)).isTrue();
        held.unlock();
    }

    @Test
    @DisplayName("D4 advances a guard at each grant, also above a fence that is ahead of the store")
    void advancesTheGuardAtEachGrant() throws Exception {
        R2dbcFencingGuard guard = R2dbcFencingGuard.create(servers.r2dbc);
        guard.createSchema().block(PATIENCE);
        LeaseLockRegistry guarded = first.guard(guard);
        Callable<Lease> grant = () -> guarded.executeLocked("key", Duration.ZERO, () -> {
            Lease lease = guarded.lease("key");
            assertThat(guard.highestToken(lease.name()).block(PATIENCE).value())
                    .isEqualTo(lease.token().value());
            return lease;
        });

        Lease stale = grant.call();
        grant.call();
        assertThatThrownBy(() -> guard.write(stale.name(), stale.token(), connection -> Mono.just(1))
                        .block(PATIENCE))
                .isInstanceOf(StaleTokenException.class);

        long ahead = stale.token().value() + 1_000_000_000_000L;
        guard.advance(stale.name(), new FencingToken(ahead, new Holder(1, 2))).block(PATIENCE);
        assertThat(grant.call().token().value()).isGreaterThan(ahead);
    }

    private static Message<String> part(UUID group) {
        return MessageBuilder.withPayload("part").setCorrelationId(group).build();
    }

    private static boolean send(ApplicationContext instance, String channel, Message<?> message) {
        return instance.getBean(channel, MessageChannel.class).send(message);
    }
}
