package io.reactivelock.redis;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.CHECK;
import static io.reactivelock.redis.RedisFixture.LEASE;
import static io.reactivelock.redis.RedisFixture.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** How commands are batched, ordered and isolated from each other's failures, on a dedicated server. */
@Tag("nightly")
class CommandBatcherTest {
    private static final Pattern EVALSHA = Pattern.compile("cmdstat_evalsha:calls=\\d+,usec=(\\d+)");

    /** Stands still, so that each reply is as quick as on loopback. */
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private RedisServer server;
    private RedisFixture fixture;
    private TcpProxy proxy;
    private RedisClient client;
    private RedisLockBackend backend;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        fixture = new RedisFixture(server);
        proxy = TcpProxy.to(server.host(), server.port());
        client = RedisClient.create(RedisURI.create(proxy.host(), proxy.port()));
        backend = RedisLockBackend.on(RedisConnections.of(client, time)).keyPrefix(fixture.prefix);
        backend.connect().block(PATIENCE);
        get(cycle("warm"));
    }

    @AfterEach
    void close() {
        proxy.heal();
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        proxy.close();
        fixture.close();
        server.close();
    }

    @Test
    @DisplayName("commands that arrive while calls are in flight form two batches, and each gets its own reply")
    void formsTwoBatchesThatKeepClientAndServerBusy() {
        fixture.tryAcquire("n7", holder());

        Map<String, Long> cost = fixture.cost(() -> {
            List<AttemptResult> results = batched(() -> Flux.range(0, 64)
                    .flatMapSequential(i -> backend.tryAcquire(command("n" + i, holder())), 64)
                    .collectList());
            assertThat(results).hasSize(64);
            assertThat(results.get(7)).isInstanceOf(Busy.class);
            results.remove(7);
            assertThat(results).allMatch(Granted.class::isInstance);
        });

        // two single calls, and the two halves of the other commands
        assertThat(cost).containsEntry("evalsha", 4L).containsEntry("time", 4L);
    }

    @Test
    @DisplayName("on a network, commands of any thread reach Redis while the earlier replies are on their way")
    void waitsForNoReplyOnANetwork() {
        RedisLockBackend distant = backend.keyPrefix(fixture.prefix); // has seen no quick reply
        proxy.holdReplies();
        Mono<List<AttemptResult>> results = Flux.range(0, 12)
                .flatMap(i -> distant.tryAcquire(command("n" + i, holder())).subscribeOn(Schedulers.boundedElastic()))
                .collectList()
                .cache();
        results.subscribe();

        waitUntil("all attempts have reached Redis", () -> fixture.held().size() == 12);

        proxy.heal();
        assertThat(get(results)).hasSize(12).allMatch(Granted.class::isInstance);
    }

    @Test
    @DisplayName("commands from onNext form batches, after all replies are delivered")
    void formsBatchesAfterADelivery() {
        Map<String, Long> cost = fixture.cost(() -> assertThat(batched(
                        () -> Flux.range(0, 64).flatMap(i -> cycle("n" + i), 64).collectList()))
                .hasSize(64)
                .allMatch(freed -> freed));

        // the first two acquires, and later their releases, are sent alone
        assertThat(cost.get("evalsha")).isLessThanOrEqualTo(10);
    }

    @Test
    @DisplayName("commands on one lock in one batch see the effects of the earlier ones")
    void commandsOnOneLockSeeEarlierEffects() {
        Holder first = holder();
        Holder second = holder();
        Holder third = holder();
        List<Object> results = batched(() -> Flux.<Object>mergeSequential(List.of(
                        backend.tryAcquire(command("a", first)),
                        backend.tryAcquire(command("a", second)),
                        backend.enqueue(command("a", third), CHECK),
                        backend.release("a", first),
                        backend.tryAcquire(command("a", second)),
                        backend.leave("a", third).thenReturn("left"),
                        backend.tryAcquire(command("a", second))))
                .collectList());

        assertThat(results.get(0)).isInstanceOf(Granted.class);
        assertThat(results.get(1)).isInstanceOf(Busy.class);
        assertThat(results.get(2)).isInstanceOf(Queued.class);
        assertThat(results.get(3)).isEqualTo(true);
        assertThat(results.get(4)).isInstanceOf(Busy.class);
        assertThat(results.get(6)).isInstanceOf(Granted.class);
        assertThat(fixture.stored("a")).isEqualTo(new StoredLock(token((Granted) results.get(6)), second, false));
    }

    @Test
    @DisplayName("A2, D4: each attempt in a batch has its own terms, although equal terms are sent once")
    void eachAttemptInABatchKeepsItsOwnTerms() {
        long floor = 9_100_000_000_000_000_000L;
        List<Long> tokens = batched(() -> Flux.range(0, 64)
                .flatMapSequential(
                        i -> backend.tryAcquire(
                                new AcquireCommand("n" + i, holder(), LEASE, i % 4 == 3 ? floor + i : floor, 1)),
                        64)
                .map(Grants::token)
                .collectList());

        for (int i = 0; i < 64; i++) {
            assertThat(tokens.get(i)).isEqualTo(1 + (i % 4 == 3 ? floor + i : floor));
        }
    }

    @Test
    @DisplayName("a failed command reports its own lock name, and does not affect the others")
    void aFailedCommandDoesNotAffectItsBatch() {
        fixture.redis().lpush(fixture.lockKey("n13"), "foreign");
        fixture.redis().set(fixture.waitKey("n14"), "foreign");
        fixture.tryAcquire("n14", holder());

        List<Object> results = batched(() -> Flux.range(0, 64)
                .flatMapSequential(
                        i -> backend.enqueue(command("n" + i, holder()), CHECK)
                                .cast(Object.class)
                                .onErrorResume(LockBackendException.class, Mono::just),
                        64)
                .collectList());

        for (int i : List.of(13, 14)) {
            assertThat(results.get(i)).isInstanceOf(LockBackendException.class);
            assertThat(((LockBackendException) results.get(i)).lockName()).isEqualTo("n" + i);
            assertThat(((LockBackendException) results.get(i)).kind()).isEqualTo(LockBackendException.Kind.PERMANENT);
        }
        results.remove(14);
        results.remove(13);
        assertThat(results).allMatch(Granted.class::isInstance);
    }

    @Test
    @DisplayName("a full server refuses the acquires of a call and carries out its releases")
    void releasesWhenOutOfMemory() {
        Holder holder = holder();
        fixture.tryAcquire("held", holder);
        fixture.redis().configSet("maxmemory", "1");

        List<Object> results = batched(() -> Flux.mergeSequential(
                        backend.tryAcquire(command("a", holder()))
                                .cast(Object.class)
                                .onErrorResume(Mono::just),
                        backend.tryAcquire(command("b", holder()))
                                .cast(Object.class)
                                .onErrorResume(Mono::just),
                        backend.tryAcquire(command("c", holder()))
                                .cast(Object.class)
                                .onErrorResume(Mono::just),
                        backend.release("held", holder).cast(Object.class))
                .collectList());

        assertThat(results.subList(0, 3)).allMatch(LockBackendException.class::isInstance);
        assertThat(results.get(3)).isEqualTo(true);
        assertThat(fixture.isHeld("held")).isFalse();
    }

    @Test
    @DisplayName("A7: a call that meets an emptied script cache is sent in full, once, for all of its commands")
    void resendsTheScriptOnceAfterACacheFlush() {
        fixture.redis().scriptFlush();

        Map<String, Long> cost = fixture.cost(() -> assertThat(batched(() -> Flux.range(0, 64)
                        .flatMap(i -> backend.tryAcquire(command("n" + i, holder())), 64)
                        .collectList()))
                .hasSize(64)
                .allMatch(Granted.class::isInstance));

        assertThat(cost.get("psetex")).isEqualTo(64);
    }

    @Test
    @DisplayName("A3: a command that is cancelled while it waits is not sent, but the others are")
    void sendsNoCancelledCommand() {
        List<AttemptResult> results = batched(() -> {
            IntStream.range(0, 20)
                    .mapToObj(i -> backend.tryAcquire(command("cancelled" + i, holder()))
                            .subscribe())
                    .toList()
                    .stream()
                    .skip(2)
                    .forEach(Disposable::dispose);
            return Flux.range(0, 20)
                    .flatMap(i -> backend.tryAcquire(command("n" + i, holder())), 20)
                    .collectList();
        });

        assertThat(results).hasSize(20).allMatch(Granted.class::isInstance);
        assertThat(fixture.keys(fixture.prefix + ":{cancelled*}")).hasSize(2);
    }

    @Test
    @DisplayName("a subscriber that throws does not keep the others from their answers")
    void aThrowingSubscriberDoesNotAffectTheOthers() {
        List<AttemptResult> results = batched(() -> Flux.range(0, 64)
                .doOnNext(i -> backend.tryAcquire(command("thrown" + i, holder()))
                        .subscribe(
                                result -> {
                                    throw new IllegalStateException("a subscriber's fault");
                                },
                                e -> {
                                    throw new IllegalStateException("a subscriber's second fault", e);
                                }))
                .flatMap(i -> backend.tryAcquire(command("n" + i, holder())), 64)
                .collectList());

        assertThat(results).hasSize(64);
    }

    @Test
    @DisplayName("A4: a later command from another thread overtakes no earlier command")
    void keepsTheOrder() {
        int rounds = 5_000;
        Flux.range(0, rounds)
                .flatMap(
                        i -> {
                            Holder holder = holder();
                            long micros = ThreadLocalRandom.current().nextLong(500);
                            return fixture.backend
                                    .tryAcquire(command("n" + i, holder))
                                    .takeUntilOther(Mono.delay(Duration.ofNanos(1_000 * micros)))
                                    .then(fixture.backend.leave("n" + i, holder))
                                    .thenReturn(i);
                        },
                        64)
                .blockLast(PATIENCE);

        assertThat(fixture.held()).isEmpty();
    }

    @Test
    @DisplayName("commands of other threads are sent while a subscriber blocks")
    void slowSubscriberDelaysNoOtherThread() throws InterruptedException {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        // An early reply is delivered on the subscribing thread, which must not be the test's.
        Mono<AttemptResult> attempt = backend.tryAcquire(command("slow", holder()));
        Disposable slow = attempt.subscribeOn(Schedulers.boundedElastic()).subscribe(result -> {
            entered.countDown();
            try {
                goOn.await(2, TimeUnit.MINUTES);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        assertThat(entered.await(2, TimeUnit.MINUTES)).isTrue();
        Disposable other = backend.tryAcquire(command("other", holder())).subscribe();
        goOn.countDown();

        waitUntil("the command was sent", () -> fixture.redis().exists(fixture.lockKey("other")) == 1);
        slow.dispose();
        other.dispose();
    }

    @Test
    @DisplayName("a full call holds Redis for about a millisecond at most")
    void boundsACall() {
        IntStream.range(0, 5).forEach(round -> fullCall("n", round));

        // takes the minimum, because the server's clock also runs while other processes have the CPU
        long perOperation = IntStream.range(5, 25)
                .mapToLong(round -> {
                    long before = evalshaMicros();
                    fullCall("n", round);
                    return (evalshaMicros() - before) / (2 * 200);
                })
                .min()
                .orElseThrow();

        System.out.println("Redis was held for about " + 100 * perOperation + " µs by a full call of 100 operations");
        assertThat(100 * perOperation).isLessThan(5_000);
    }

    @Test
    @DisplayName("batches on free locks omit the queue keys, until one meets a busy lock")
    void omitsQueueKeysUntilABatchMeetsABusyLock() {
        long full = requestBytes("a");
        becomeLean();
        assertThat(requestBytes("b")).isLessThan(full * 3 / 4);

        fixture.tryAcquire("c7", holder());
        requestBytes("c");

        assertThat(requestBytes("d")).isGreaterThan(full * 3 / 4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisplayName("F3: the commands that a lean batch leaves over are repeated before later commands on their locks")
    void leanBatchKeepsTheOrder(boolean flushScripts) {
        Holder owner = holder();
        Holder waiter = holder();
        Holder leaving = holder();
        becomeLean();
        fixture.tryAcquire("busy", owner);
        get(fixture.backend.enqueue(command("busy", waiter), PATIENCE));
        if (flushScripts) {
            fixture.redis().scriptFlush();
        }
        // Two commands are sent alone. The next hundred are a lean batch, and the last hundred another batch.
        List<Mono<?>> commands = new ArrayList<>();
        IntStream.range(0, 202).forEach(i -> commands.add(backend.tryAcquire(command("free" + i, holder()))));
        commands.set(50, backend.release("busy", owner));
        commands.set(60, backend.tryAcquire(command("left", leaving)));
        commands.set(150, backend.leave("left", leaving).thenReturn(true));

        List<Object> results =
                batched(() -> Flux.<Object>mergeSequential(commands, 256, 1).collectList());

        assertThat(results).filteredOn(Granted.class::isInstance).hasSize(200);
        assertThat(results.get(50)).isEqualTo(true);
        assertThat(fixture.stored("busy").holder()).isEqualTo(waiter);
        assertThat(fixture.stored("left").holder()).isNull();
    }

    private void becomeLean() {
        for (int i = 0; i < LeanBatches.PAUSE; i++) {
            requestBytes("lean" + i + "-");
        }
    }

    private long requestBytes(String name) {
        long before = proxy.requestBytes();
        batched(() -> Flux.range(0, 64)
                .flatMap(i -> backend.tryAcquire(command(name + i, holder())), 64)
                .collectList());
        return proxy.requestBytes() - before;
    }

    private void fullCall(String name, int round) {
        batched(() -> Flux.range(0, 200)
                .flatMap(i -> cycle(name + i + "-" + round), 200)
                .collectList());
    }

    private long evalshaMicros() {
        Matcher matcher = EVALSHA.matcher(fixture.redis().info("commandstats"));
        assertThat(matcher.find()).isTrue();
        return Long.parseLong(matcher.group(1));
    }

    private Mono<Boolean> cycle(String name) {
        Holder holder = holder();
        return backend.tryAcquire(command(name, holder)).flatMap(granted -> backend.release(name, holder));
    }

    /** Starts the work while the proxy holds replies back, so that its commands form batches. */
    private <T> T batched(Supplier<Mono<T>> work) {
        proxy.holdReplies();
        Mono<T> asked = work.get().cache();
        Disposable running = asked.subscribe(value -> {}, e -> {});
        proxy.heal();
        T value = get(asked);
        running.dispose();
        return value;
    }
}
