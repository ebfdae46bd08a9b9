package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.CLAIM;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.protocol.CommandType;
import io.reactivelock.Holder;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.RedisCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** On a Cluster: a client has so many waiters that the first of each queue is quiet. */
@Tag("nightly")
class RedisClusterWaitersTest {
    /** Outlasts every test, so that neither the end of a lease nor a stretched check explains a turn. */
    private static final Duration LONG = Duration.ofHours(1);

    private static final Duration CHECK = Duration.ofSeconds(1);

    /** Makes heartbeats patient, so that a busy machine does not explain a turn either. */
    private static final Duration RARELY = Duration.ofMinutes(5);

    private static final int MANY = 32;

    private static RedisCluster cluster;
    private static RedisClusterClient client;
    private static RedisClient admin;
    private static List<RedisCommands<String, String>> nodes;

    private final String prefix = UUID.randomUUID().toString();
    private final Holder owner = holder();
    private final Holder waiter = holder();
    private final Queue<WaitSignal> signals = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<WaitSignal> turn = new CompletableFuture<>();
    private final Disposable.Composite running = Disposables.composite();
    private RedisLockBackend holding;
    private RedisLockBackend waiting;

    @BeforeAll
    static void start() {
        cluster = RedisCluster.start();
        client = RedisClusterClient.create(cluster.uri(0));
        admin = RedisClient.create();
        nodes = IntStream.range(0, 3)
                .mapToObj(node ->
                        admin.connect(RedisURI.create(cluster.uri(node))).sync())
                .toList();
    }

    @AfterAll
    static void stop() {
        client.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        admin.shutdown(Duration.ZERO, Duration.ofSeconds(2));
        cluster.close();
    }

    @BeforeEach
    void open() {
        holding = RedisLockBackend.create(client).keyPrefix(prefix);
        waiting = RedisLockBackend.create(client).keyPrefix(prefix).claimTime(CLAIM);
    }

    @AfterEach
    void close() {
        running.dispose();
        holding.close().then(waiting.close()).block(PATIENCE);
    }

    /** The waiters' time is virtual, and moves only when each reply and each notice has arrived. */
    @Test
    @DisplayName("F12: idle waiters make at most 100 attempts per check interval, over more than a lease time")
    void costsFewCalls() {
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        SteppedClusterQueue queue = new SteppedClusterQueue(client, prefix, time);
        LockClient locks = LockClient.create(
                queue.backend(), LockClientOptions.defaults().scheduler(time).backOff(CHECK, RARELY));
        Duration leaseTime = RARELY.multipliedBy(4);
        List<String> names = IntStream.range(0, 1_000).mapToObj(i -> "idle" + i).toList();
        get(Flux.fromIterable(names)
                .flatMap(name -> holding.tryAcquire(command(name, owner, leaseTime)))
                .count());
        names.forEach(name -> locks.acquire(LockRequest.of(name).leaseTime(LONG).waitTime(Duration.ofDays(1)))
                .onErrorComplete(LockClientDisposedException.class)
                .subscribe());
        queue.awaitWaiters(names.size());

        List<Integer> calls = new ArrayList<>();
        for (int round = 1; round <= 8; round++) {
            int before = queue.attempts();
            time.advanceTimeBy(RARELY);
            queue.awaitReplies();
            calls.add(queue.attempts() - before);
            // The server's clock has hardly moved, so the lease time also covers the virtual time that has passed.
            Duration renewed = leaseTime.plus(RARELY.multipliedBy(round));
            queue.awaitNoticesOf(() -> assertThat(get(holding.renew(names.stream()
                                    .map(name -> new Renewal(name, owner, renewed))
                                    .toList())
                            .collectList()))
                    .hasSameSizeAs(names)
                    .hasOnlyElementsOfType(RenewalResult.Renewed.class));
        }
        locks.close().block(PATIENCE);

        // a waiter is quiet from its second attempt
        assertThat(calls.subList(3, 8).stream().mapToInt(Integer::intValue).sum())
                .as("the calls of the last five rounds in %s", calls)
                .isLessThanOrEqualTo(500);
    }

    @Test
    @DisplayName("F12: only the first waiter of a queue is quiet, and only in a client that listens and has many")
    void onlyTheFirstWaiterOfABusyListeningClientIsQuiet() {
        take("a", LONG);
        assertThat(enqueue("a", waiter, RARELY).checkAfter()).as("few waiters").isEqualTo(RARELY);
        addManyWaiters();
        assertThat(enqueue("a", waiter, RARELY).checkAfter()).as("no listener").isEqualTo(RARELY);
        listen();

        assertThat(enqueue("a", waiter, RARELY).checkAfter()).isEqualTo(RARELY.multipliedBy(2));
        Queued second = enqueue("a", holder(), RARELY);
        assertThat(second.checkAfter()).isEqualTo(RARELY.multipliedBy(9).dividedBy(8));
        assertThat(second.remaining()).isNotNull();
    }

    @Test
    @DisplayName("F3: a quiet waiter keeps its place, and a release hands it the lock")
    void keepsItsPlace() {
        waitQuietly(RARELY);
        assertThat(get(holding.enqueue(command("a", holder(), LONG), CHECK))).isInstanceOf(Queued.class);

        get(holding.release("a", owner));

        waitUntil(
                "the hand-off arrives",
                () -> signals.stream()
                        .anyMatch(signal -> signal instanceof WaitSignal.HandOff handOff
                                && handOff.holder().equals(waiter)));
    }

    @Test
    @DisplayName("F1: a dead quiet waiter delays the next one by a claim time")
    void passesOverADeadWaiter() {
        waiting = waiting.claimTime(Duration.ofMillis(10));
        waitQuietly(RARELY);
        running.dispose();
        Mono<AttemptResult> next = holding.enqueue(command("a", holder(), LONG), CHECK);
        get(next);

        get(holding.release("a", owner));

        waitUntil("the next waiter has the lock", () -> get(next) instanceof Granted);
    }

    @Test
    @DisplayName("F2: a quiet waiter is woken when the lease of a dead holder ends, also after its slot has moved")
    void noticesADeadHolder() {
        addManyWaiters();
        listen();
        String name = awaitQuietBehindAShortLease();
        int slot = SlotHash.getSlot(name);
        cluster.moveSlot(slot, (cluster.nodeOf(slot) + 1) % 3);

        awaitTurn();

        waitUntil("it has the lock", () -> get(waiting.enqueue(command(name, waiter, LONG), CHECK)) instanceof Granted);
    }

    @Test
    @DisplayName("G6: the end of a lease wakes a quiet waiter while the application fills the shared pool")
    void ignoresAFullPool() {
        addManyWaiters();
        listen();
        awaitQuietBehindAShortLease();
        CompletableFuture<Void> done = new CompletableFuture<>();
        for (int i = 0; i < Schedulers.DEFAULT_POOL_SIZE; i++) {
            Schedulers.parallel().schedule(done::join);
        }

        try {
            assertThat(turn).succeedsWithin(PATIENCE);
        } finally {
            done.complete(null);
        }
    }

    /** Starts again if the machine was so slow that too little of the lease was left. */
    private String awaitQuietBehindAShortLease() {
        return get(Mono.defer(() -> {
                    String name = UUID.randomUUID().toString();
                    return holding.tryAcquire(command(name, owner, Duration.ofMillis(2_500)))
                            .then(waiting.enqueue(command(name, waiter, LONG), CHECK))
                            .filter(reply -> reply instanceof Queued queued && queued.remaining() == null)
                            .map(quiet -> name);
                })
                .repeatWhenEmpty(again -> again));
    }

    @Test
    @DisplayName("F2, C10: a quiet waiter is woken when its lease is shortened, even if the holder then closes")
    void noticesAShortenedLease() {
        waitQuietly(RARELY);

        get(holding.renew(List.of(new Renewal("a", owner, LONG.dividedBy(2)))).last());
        holding.close().block(PATIENCE);

        awaitTurn();
    }

    @Test
    @DisplayName("F1: a quiet waiter is woken when the messages of its node stop")
    void noticesASilentNode() {
        waitQuietly(CHECK);
        RedisCommands<String, String> node = nodes.get(cluster.nodeOf(SlotHash.getSlot("a")));

        node.aclSetuser("default", AclSetuserArgs.Builder.removeCommand(CommandType.PUBLISH));
        try {
            waitUntil("a heartbeat fails", () -> node.aclLog().size() > 0);
            awaitTurn();
        } finally {
            node.aclSetuser("default", AclSetuserArgs.Builder.addCommand(CommandType.PUBLISH));
        }
    }

    private void waitQuietly(Duration interval) {
        addManyWaiters();
        listen();
        take("a", LONG);
        assertThat(enqueue("a", waiter, interval).remaining()).isNull();
    }

    /** These waiters are not quiet, because the client does not listen yet. */
    private void addManyWaiters() {
        take("crowded", LONG);
        for (int i = 0; i < MANY; i++) {
            enqueue("crowded", holder(), RARELY);
        }
    }

    private void listen() {
        running.add(waiting.signals().subscribe(signal -> {
            signals.add(signal);
            if (signal.equals(new WaitSignal.Turn(waiter))) {
                turn.complete(signal);
            }
        }));
        waitUntil("it listens", () -> signals.contains(new WaitSignal.Recheck()));
    }

    private void awaitTurn() {
        waitUntil("the waiter is woken", () -> signals.contains(new WaitSignal.Turn(waiter)));
    }

    private void take(String name, Duration leaseTime) {
        assertThat(get(holding.tryAcquire(command(name, owner, leaseTime)))).isInstanceOf(Granted.class);
    }

    private Queued enqueue(String name, Holder holder, Duration interval) {
        return (Queued) get(waiting.enqueue(command(name, holder, LONG), interval));
    }

    private static AcquireCommand command(String name, Holder holder, Duration leaseTime) {
        return new AcquireCommand(name, holder, leaseTime, 0, 1);
    }
}
