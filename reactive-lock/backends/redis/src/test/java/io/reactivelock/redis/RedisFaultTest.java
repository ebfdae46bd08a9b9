package io.reactivelock.redis;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.redis.RedisFixture.command;
import static io.reactivelock.redis.RedisFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultClientResources;
import io.lettuce.core.resource.Delay;
import io.netty.util.HashedWheelTimer;
import io.netty.util.Timer;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedPage;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.RedisExtension;
import io.reactivelock.testservers.RedisServer;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Network faults between the backend and Redis. The fixture's own connection bypasses the proxy. */
@Tag("long")
class RedisFaultTest implements NetworkFaultContract {
    @RegisterExtension
    static final RedisExtension REDIS = new RedisExtension();

    /** Higher than any server time, so that tokens count grants exactly. */
    private static final long TOKEN = 9_000_000_000_000_000_000L;

    private static final Timer TIMER = new HashedWheelTimer(1, TimeUnit.MILLISECONDS);

    /** Connects again at once, so that hundreds of cuts take seconds. */
    private static final ClientResources RESOURCES = DefaultClientResources.builder()
            .timer(TIMER)
            .reconnectDelay(Delay.constant(Duration.ofMillis(1)))
            .build();

    private RedisFixture fixture;
    private TcpProxy proxy;
    private RedisClient client;
    private RedisLockBackend backend;
    private int bytesBetweenCuts = 11;

    @BeforeEach
    void open() {
        fixture = new RedisFixture(REDIS.server());
        proxy = TcpProxy.to(REDIS.server().host(), REDIS.server().port());
        client = RedisClient.create(RESOURCES, RedisURI.create(proxy.host(), proxy.port()));
        backend = RedisLockBackend.create(client).keyPrefix(fixture.prefix);
        backend.connect().block(PATIENCE);
        // The second attempt loads the script for free locks. A fault could swallow the server's request for its text.
        for (Holder warm : List.of(holder(), holder())) {
            get(backend.tryAcquire(command("warm", warm)));
            get(backend.release("warm", warm));
        }
    }

    @AfterEach
    void close() {
        backend.close().block(PATIENCE);
        RedisFixture.shutdownAfterCuts(client);
        proxy.close();
        fixture.close();
    }

    @AfterAll
    static void end() {
        RESOURCES.shutdown(0, 2, TimeUnit.SECONDS).syncUninterruptibly();
        TIMER.stop();
    }

    @Override
    public TcpProxy proxy() {
        return proxy;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public LockBackend direct() {
        return fixture.backend;
    }

    @Override
    public int bytesBetweenCuts() {
        return bytesBetweenCuts;
    }

    @Tag("nightly")
    @ParameterizedTest
    @EnumSource
    @DisplayName("A2: the contract's cuts hold at every single byte")
    void survivesACutAtEveryByte(Cut cut) {
        bytesBetweenCuts = 1;
        acquiresOnce(cut);
        renewsTruly(cut);
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("A2: pipelined acquires that are cut off get one grant and one token each")
    void cutPipelinedAcquiresGetOneGrantEach(Cut cut) {
        List<String> names = List.of("a", "b", "c");
        long before = proxy.replyBytes();
        acquireOnce(names);
        long length = proxy.replyBytes() - before;

        for (long n = 1; n <= length; n++) {
            proxy.cutAfterReplyBytes(n, cut);
            acquireOnce(names);
        }
    }

    private void acquireOnce(List<String> names) {
        for (String name : names) {
            fixture.setFree(name, TOKEN);
        }
        List<AttemptResult> results = get(Flux.fromIterable(names)
                .flatMap(name -> untilAnswered(backend.tryAcquire(command(name, holder()))))
                .collectList());
        proxy.heal();

        assertThat(results).hasSize(names.size()).allMatch(result -> token(result) == TOKEN + 1);
        for (String name : names) {
            assertThat(fixture.stored(name).token()).isEqualTo(TOKEN + 1);
        }
    }

    @Test
    @DisplayName("A3: a cancelled attempt that was not written is never written")
    void neverWritesACancelledAttempt() {
        proxy.refuse();
        long refused = proxy.accepted();
        proxy.cut(Cut.FIN);
        proxy.whenAccepted(refused + 1).block(PATIENCE);
        Holder cancelled = holder();
        Disposable attempt = backend.tryAcquire(command("cancelled", cancelled)).subscribe();
        Mono<AttemptResult> kept =
                untilAnswered(backend.tryAcquire(command("kept", holder()))).cache();
        Disposable running = kept.subscribe();

        attempt.dispose();
        proxy.heal();

        assertThat(get(kept)).isInstanceOf(Granted.class);
        assertThat(fixture.redis().exists(fixture.lockKey("cancelled"))).isZero();
        running.dispose();
    }

    @Test
    @DisplayName("A3, G2: attempts that are cancelled at any moment leave no lock after their compensation")
    void aCancelAtAnyMomentLeavesNoLock() {
        int attempts = 5_000;
        Flux.range(0, attempts)
                .flatMap(
                        i -> {
                            Holder holder = holder();
                            String name = "n" + i;
                            long micros = ThreadLocalRandom.current().nextLong(1_000);
                            return backend.tryAcquire(command(name, holder))
                                    .takeUntilOther(Mono.delay(Duration.ofNanos(1_000 * micros)))
                                    .then(backend.leave(name, holder))
                                    .thenReturn(i);
                        },
                        64)
                .timeout(PATIENCE)
                .blockLast();

        assertThat(fixture.held()).isEmpty();
        assertThat(fixture.keys(fixture.prefix + ":*")).isNotEmpty();
    }

    @Test
    @DisplayName("A3: attempts that are cancelled while the server is paused leave no lock after their compensation")
    void aCancelDuringAServerPauseLeavesNoLock() {
        fixture.redis().clientPause(200);
        Flux.range(0, 500)
                .flatMap(
                        i -> {
                            Holder holder = holder();
                            return backend.tryAcquire(command("n" + i, holder))
                                    .takeUntilOther(Mono.delay(Duration.ofMillis(i % 50)))
                                    .then(backend.leave("n" + i, holder))
                                    .thenReturn(i);
                        },
                        500)
                .blockLast(PATIENCE);

        assertThat(fixture.held()).isEmpty();
    }

    @Test
    @DisplayName("A1: a grant with a lost reply expires after its lease time")
    void lostGrantExpires() {
        proxy.swallowReplies();
        long requests = proxy.requestBytes();
        Disposable attempt = backend.tryAcquire(new AcquireCommand("a", holder(), Duration.ofMillis(200), 0, 1))
                .subscribe();
        proxy.whenRequestBytes(requests + 1).block(PATIENCE);
        waitUntil("the lock was granted", () -> fixture.redis().exists(fixture.lockKey("a")) == 1);
        attempt.dispose();

        waitUntil("the lock is free", () -> !fixture.isHeld("a"));
    }

    @Test
    @DisplayName("B6: the results of a successful renewal call arrive before the errors of failed calls")
    void reportsSuccessfulRenewalsBeforeErrors() {
        List<Renewal> threeCalls = get(Flux.range(0, 600)
                .map(i -> renewal("n" + i, holder()))
                .flatMap(renewal -> backend.tryAcquire(command(renewal.name(), renewal.holder()))
                        .thenReturn(renewal))
                .collectList());
        // the server rejects a lease time in the first call and in the last call
        for (int refused : new int[] {0, 599}) {
            Renewal sound = threeCalls.get(refused);
            threeCalls.set(refused, new Renewal(sound.name(), sound.holder(), Duration.ofMillis(Long.MAX_VALUE)));
        }
        List<RenewalResult> results = new ArrayList<>();

        StepVerifier.create(backend.renew(threeCalls).doOnNext(results::add).then())
                .expectErrorSatisfies(e -> {
                    assertThat(e).isInstanceOf(LockBackendException.class);
                    assertThat(e.getSuppressed()).singleElement().isInstanceOf(LockBackendException.class);
                })
                .verify(PATIENCE);

        assertThat(results).hasSize(250).allMatch(RenewalResult.Renewed.class::isInstance);
    }

    @Test
    @Tag("nightly")
    @DisplayName("O2: a step whose reply is cut off after any byte is repeated, and reports the right locks")
    void repeatsAStepWhoseReplyIsCut() {
        try (RedisServer server = RedisServer.start();
                TcpProxy own = TcpProxy.to(server.host(), server.port())) {
            RedisClient operator = RedisClient.create(RESOURCES, RedisURI.create(own.host(), own.port()));
            LockBackend small = RedisLockBackend.polling(operator.connect(), "lock");
            for (String name : List.of("a", "b")) {
                token(get(small.tryAcquire(new AcquireCommand(name, holder(), Duration.ofHours(1), 0, 1))));
            }
            Mono<ListedPage> step =
                    small.directory().orElseThrow().listing().orElseThrow().list("", null);
            get(step);
            List<Throwable> failures = new CopyOnWriteArrayList<>();
            long before = own.replyBytes();
            get(step);

            for (long n = own.replyBytes() - before; n > 0; n--) {
                own.cutAfterReplyBytes(n, Cut.FIN);
                ListedPage page = get(untilAnswered(step.doOnError(failures::add)));
                own.heal();
                assertThat(page.next()).isNull();
                assertThat(page.locks()).extracting(ListedLock::name).containsExactlyInAnyOrder("a", "b");
            }
            RedisFixture.shutdownAfterCuts(operator);
            assertThat(failures).as("only the connection fails").allMatch(e -> e.getCause() instanceof RedisException);
        }
    }

    @Test
    @DisplayName("O2: a renewal does not wait for a step")
    void aRenewalDoesNotWaitForAStep() {
        Holder holder = holder();
        token(get(backend.tryAcquire(new AcquireCommand("a", holder, Duration.ofHours(1), 0, 1))));
        proxy.connections().get(0).holdReplies(); // the connection for commands opens first
        CompletableFuture<ListedPage> step = backend.directory()
                .orElseThrow()
                .listing()
                .orElseThrow()
                .list("", null)
                .toFuture();

        assertThat(get(backend.renew(List.of(renewal("a", holder))).single()))
                .isInstanceOf(RenewalResult.Renewed.class);

        assertThat(step).isNotCompleted();
        step.cancel(true);
    }
}
