package io.reactivelock.zookeeper;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.zookeeper.ZooKeeperFixture.call;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.spi.WaitSignal.Turn;
import io.reactivelock.testservers.TcpFaults;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Mono;

/** Tests the table of {@link Place}. A proxy holds or drops replies, so that events arrive in a chosen order. */
@Tag("full")
class PlaceTest {
    private static final Duration SESSION = Duration.ofMinutes(20);
    private static final Duration LEASE = Duration.ofMinutes(10);
    private static final Duration BRIEF = Duration.ofMillis(100);
    private static final long HIGH_TOKEN = 1L << 60;

    private static StandaloneServer server;

    private final String name = "place:" + holder();
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private final AtomicReference<Runnable> beforeNextSession = new AtomicReference<>(() -> {});
    private final AtomicReference<Runnable> beforeNextMulti = new AtomicReference<>(() -> {});
    private final TcpProxy proxy = TcpProxy.to(StandaloneServer.HOST, server.port());
    private final ZooKeeperLockBackend backend = ZooKeeperLockBackend.create((timeout, watcher) -> {
                beforeNextSession.getAndSet(() -> {}).run();
                return new RecordingHandle(proxy.host() + ":" + proxy.port(), timeout, watcher, request -> {
                    if (request.equals("multi")) {
                        beforeNextMulti.getAndSet(() -> {}).run();
                    }
                    sent.add(request);
                });
            })
            .sessionTimeout(SESSION);
    private final ZooKeeperLockBackend other = direct();

    @BeforeAll
    static void start(@TempDir File directory) throws Exception {
        server = new StandaloneServer(directory);
    }

    /** Creates the lock's container, and opens the backend's session. */
    @BeforeEach
    void open() {
        release(other, enqueue(other, 0));
        backend.ping().block(PATIENCE);
    }

    @AfterEach
    void close() {
        proxy.heal();
        Mono.when(backend.close(), other.close()).block(PATIENCE);
        proxy.close();
    }

    @AfterAll
    static void stop() throws IOException {
        server.stop();
    }

    @Test
    @DisplayName("F3: the deletion of its predecessor hands the lock to a waiter, with one read and one write")
    void handsOffTheLockWhenThePredecessorIsDeleted() {
        AcquireCommand first = enqueue(other, 0);
        AcquireCommand waiter = enqueue(backend, 0);
        Mono<WaitSignal> signal = nextSignal();
        sent.clear();

        release(other, first);

        assertThat(get(signal)).isEqualTo(new Turn(waiter.holder()));
        assertThat(get(backend.enqueue(waiter, PATIENCE))).isInstanceOf(Granted.class);
        assertThat(sent).containsExactly("children", "multi");
    }

    @Test
    @DisplayName("F3: no signal follows a granted attempt")
    void signalsNothingAfterAGrant() {
        AcquireCommand first = enqueue(other, 0);
        AcquireCommand second = enqueue(other, 1);
        AcquireCommand waiter = enqueue(backend, 0);
        Mono<WaitSignal> signal = nextSignal();
        proxy.holdReplies();
        other.leave(name, second.holder()).block(PATIENCE);
        release(other, first);

        Mono<AttemptResult> attempt = started(backend.enqueue(waiter, PATIENCE));
        proxy.releaseReplies();

        assertThat(get(attempt)).isInstanceOf(Granted.class);
        AcquireCommand next = enqueue(backend, 1);
        release(backend, waiter);
        assertThat(get(signal)).isEqualTo(new Turn(next.holder()));
    }

    @Test
    @DisplayName("D1: a waiter notices a token that a closing holder raised between the waiter's read and its watch")
    void noticesATokenRaisedBeforeTheWatch() {
        AcquireCommand first = enqueue(other, 0);
        ZooKeeperLockBackend closing = direct();
        AcquireCommand raising = enqueue(closing, HIGH_TOKEN);
        release(other, first);
        beforeNextSession.set(
                () -> { // the session of the waiters
                    get(closing.enqueue(raising, PATIENCE));
                    closing.close().block(PATIENCE);
                });
        AcquireCommand waiter = enqueue(backend, 0);
        Mono<WaitSignal> signal = nextSignal();

        release(other, raising);

        assertThat(get(signal)).isEqualTo(new Turn(waiter.holder()));
        assertThat(token(get(backend.enqueue(waiter, PATIENCE)))).isGreaterThan(HIGH_TOKEN + 1);
    }

    @Test
    @DisplayName("A1: a leaving waiter searches for its node only after its create has ended, even without a reply")
    void searchesForItsNodeOnlyAfterTheCreateHasEnded() {
        AcquireCommand waiter = request(0);
        proxy.connections().forEach(TcpFaults::swallowReplies);
        backend.enqueue(waiter, PATIENCE).onErrorComplete().subscribe();

        Mono<Void> left = started(backend.leave(name, waiter.holder()));

        assertThat(sent).containsExactly("create", "children");
        waitUntil("the node exists", () -> nodes().size() == 1);
        proxy.cut(Cut.RESET);
        left.block(PATIENCE);
        assertThat(nodes()).isEmpty();
    }

    @Test
    @DisplayName("A2: an attempt of a leaving holder waits for the deletion, and then gets a new node")
    void entersAgainAfterLeaving() {
        AcquireCommand holder = request(0);
        long first = token(get(backend.enqueue(holder, PATIENCE)));
        proxy.holdReplies();
        Mono<Boolean> released = started(backend.release(name, holder.holder()));

        Mono<AttemptResult> again = started(backend.enqueue(holder, PATIENCE));
        proxy.releaseReplies();

        assertThat(get(released)).isTrue();
        assertThat(token(get(again))).isGreaterThan(first);
        assertThat(nodes()).hasSize(1);
    }

    @Test
    @DisplayName("A4: a try that is refused after a lost reply leaves no node in the queue")
    void leavesTheQueueAfterARepeatedTry() {
        enqueue(other, 0);
        AcquireCommand trying = request(0);
        proxy.connections().forEach(TcpFaults::swallowReplies);
        Mono<AttemptResult> lost = started(backend.enqueue(trying, PATIENCE).onErrorComplete());
        waitUntil("the node exists", () -> nodes().size() == 2);
        proxy.cut(Cut.RESET);
        lost.block(PATIENCE);

        assertThat(get(backend.tryAcquire(trying))).isInstanceOf(Busy.class);

        assertThat(nodes()).hasSize(1);
    }

    @Test
    @DisplayName("F1: a waiter that finds its node deleted at its turn is woken, and enters the queue again")
    void wakesAWaiterThatHasLostItsNode() {
        AcquireCommand first = enqueue(other, 0);
        AcquireCommand waiter = enqueue(backend, 0);
        Mono<WaitSignal> signal = nextSignal();
        other.leave(name, waiter.holder()).block(PATIENCE);

        release(other, first);

        assertThat(get(signal)).isEqualTo(new Turn(waiter.holder()));
        assertThat(get(backend.enqueue(waiter, PATIENCE))).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("G10: a stalled session of the waiters delays neither a later attempt nor a release")
    void grantsWhileTheSessionOfTheWaitersStalls() {
        AcquireCommand first = enqueue(other, 0);
        AcquireCommand waiter = request(0);
        CompletableFuture<Boolean> stalled = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        beforeNextSession.set(() -> {
            stalled.complete(true);
            resumed.join();
        });
        try {
            backend.enqueue(waiter, PATIENCE).onErrorComplete().subscribe();
            get(Mono.fromFuture(stalled));
            release(other, first);

            assertThat(get(backend.enqueue(waiter, PATIENCE))).isInstanceOf(Granted.class);
            release(backend, waiter);
        } finally {
            resumed.complete(true);
        }
    }

    @Test
    @DisplayName("C10: a short renewal succeeds although its lease ends before the reply arrives")
    void confirmsARenewalThatEndsBeforeItsReply() {
        AcquireCommand held = enqueue(backend, 0);
        proxy.holdReplies();

        Mono<RenewalResult> renewal = started(renewBriefly(held));
        waitUntil("the lease has ended", () -> nodes().isEmpty());
        proxy.releaseReplies();

        assertThat(get(renewal)).isEqualTo(new RenewalResult.Renewed(held.holder(), BRIEF));
    }

    @Test
    @DisplayName("C10: a short renewal succeeds although its lease ends before the request is sent")
    void confirmsARenewalThatEndsBeforeItsRequest() {
        AcquireCommand held = enqueue(backend, 0);
        beforeNextMulti.set(() -> waitUntil("the lease has ended", () -> nodes().isEmpty()));

        assertThat(get(renewBriefly(held))).isEqualTo(new RenewalResult.Renewed(held.holder(), BRIEF));
    }

    @Test
    @DisplayName("C10: a late short renewal still reports a node that another client has deleted")
    void reportsALossDespiteALateRenewal() {
        AcquireCommand held = enqueue(backend, 0);
        proxy.holdReplies();
        release(other, held);
        sent.clear();

        Mono<RenewalResult> renewal = started(renewBriefly(held));
        waitUntil("the lease has ended", () -> sent.contains("delete"));
        proxy.releaseReplies();

        assertThat(get(renewal)).isEqualTo(new RenewalResult.Lost(held.holder()));
    }

    private Mono<RenewalResult> renewBriefly(AcquireCommand held) {
        return backend.renew(List.of(new Renewal(name, held.holder(), BRIEF))).single();
    }

    private static ZooKeeperLockBackend direct() {
        return ZooKeeperLockBackend.create(server.address()).sessionTimeout(SESSION);
    }

    private AcquireCommand request(long tokenAbove) {
        return new AcquireCommand(name, holder(), LEASE, tokenAbove, 1);
    }

    /** Adds a new holder to the queue. */
    private AcquireCommand enqueue(ZooKeeperLockBackend client, long tokenAbove) {
        AcquireCommand command = request(tokenAbove);
        get(client.enqueue(command, PATIENCE));
        return command;
    }

    private void release(ZooKeeperLockBackend client, AcquireCommand command) {
        assertThat(get(client.release(name, command.holder()))).isTrue();
    }

    private Mono<WaitSignal> nextSignal() {
        return started(backend.signals().skip(1).next()); // the first signal is a recheck
    }

    private static <T> Mono<T> started(Mono<T> call) {
        return Mono.fromFuture(call.toFuture());
    }

    private List<String> nodes() {
        return call(() -> server.server.getZKDatabase().getChildren(LockQueue.container(name), null, null));
    }
}
