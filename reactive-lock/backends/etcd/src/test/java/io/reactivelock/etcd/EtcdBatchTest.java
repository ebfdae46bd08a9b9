package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.name;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.api.AlarmRequest;
import io.etcd.jetcd.api.AlarmType;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Concurrent attempts and releases share requests. Held replies and virtual time decide when a batch leaves. */
@Tag("full")
class EtcdBatchTest {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    private static final Duration MAX_DELAY = Duration.ofMillis(TxnBatcher.MAX_DELAY_MILLIS);

    @AutoClose
    private static EtcdServer shared;

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final HeldReplies calls = new HeldReplies();
    private EtcdFixture fixture;
    private Channel channel;
    private EtcdLockBackend backend;

    @BeforeAll
    static void start() {
        shared = EtcdServer.start();
    }

    /** Fills the pool of etcd leases, so that an attempt reaches its batch on the subscribing thread. */
    private void open(EtcdServer server, int attempts) {
        fixture = new EtcdFixture(server);
        channel = fixture.newChannel();
        Channel member = ClientInterceptors.intercept(channel, calls);
        backend = EtcdLockBackend.create(List.of(member, member)).replyTimeout(PATIENCE);
        backend.start(time);
        List<AcquireCommand> commands = commands(attempts + TxnBatcher.MAX_IN_FLIGHT);
        commands.forEach(command -> get(backend.tryAcquire(command)));
        commands.forEach(command -> get(backend.release(command.name(), command.holder())));
    }

    @AfterEach
    void close() {
        calls.deliver();
        backend.close().block(PATIENCE);
        fixture.close();
        if (fixture.server != shared) {
            fixture.server.close();
        }
    }

    private static List<AcquireCommand> commands(int count) {
        return Stream.generate(() -> command(name(), holder())).limit(count).toList();
    }

    /** Makes the following attempts wait for a batch. Returns the attempts whose replies are held. */
    private List<AcquireCommand> occupyAttempts() {
        List<AcquireCommand> unanswered = commands(TxnBatcher.MAX_IN_FLIGHT);
        calls.holdNext(unanswered.size());
        attempt(unanswered);
        calls.sent.clear();
        return unanswered;
    }

    private void occupyReleases() {
        calls.holdNext(TxnBatcher.MAX_IN_FLIGHT);
        release(commands(TxnBatcher.MAX_IN_FLIGHT));
        calls.sent.clear();
    }

    private List<CompletableFuture<AttemptResult>> attempt(List<AcquireCommand> commands) {
        return commands.stream()
                .map(command -> backend.tryAcquire(command).toFuture())
                .toList();
    }

    private List<CompletableFuture<Boolean>> release(List<AcquireCommand> commands) {
        return commands.stream()
                .map(command ->
                        backend.release(command.name(), command.holder()).toFuture())
                .toList();
    }

    private static <T> List<T> results(List<CompletableFuture<T>> pending) {
        return get(Flux.fromIterable(pending).concatMap(Mono::fromFuture).collectList());
    }

    private static void assertFails(CompletableFuture<?> pending, String name, Kind kind) {
        assertThatThrownBy(() -> get(Mono.fromFuture(pending)))
                .hasMessageContaining(name)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    @Test
    @DisplayName("C2, D2: attempts share one request, so do releases, and each gets its own result")
    void batchesAttemptsAndReleasesIntoOneRequestEach() {
        open(shared, 3);
        List<AcquireCommand> commands = commands(3);
        get(fixture.backend.tryAcquire(command(commands.get(1).name(), holder())));
        fixture.put("lock/" + commands.get(2).name() + "\1", "1", 0);

        occupyAttempts();
        List<CompletableFuture<AttemptResult>> attempts = attempt(commands);
        calls.deliver();

        List<AttemptResult> results = results(attempts);
        assertThat(results).hasExactlyElementsOfTypes(Granted.class, Busy.class, Granted.class);
        assertThat(token(results.get(0)))
                .isEqualTo(fixture.stored(commands.get(0).name()).get(0).getCreateRevision());
        assertThat(calls.sent).hasSize(1);

        occupyReleases();
        List<CompletableFuture<Boolean>> releases = release(commands);
        calls.deliver();

        assertThat(results(releases)).containsExactly(true, false, true);
        assertThat(calls.sent).hasSize(1);
    }

    @Test
    @DisplayName("D1: two attempts for one lock never share a request")
    void separatesAttemptsForOneLock() {
        open(shared, 2);
        String name = name();
        occupyAttempts();

        List<CompletableFuture<AttemptResult>> attempts =
                attempt(List.of(command(name, holder()), command(name, holder())));
        calls.deliver();

        assertThat(results(attempts)).filteredOn(Granted.class::isInstance).hasSize(1);
        assertThat(calls.sent).hasSize(2);
    }

    @Test
    @DisplayName("A full batch leaves at once, and no batch waits long behind calls without a reply")
    void boundsTheWaitForABatch() {
        open(shared, TxnBatch.MAX_SIZE + 2);
        occupyAttempts();

        List<CompletableFuture<AttemptResult>> attempts = attempt(commands(TxnBatch.MAX_SIZE + 2));
        assertThat(calls.sent).hasSize(1);
        time.advanceTimeBy(MAX_DELAY);

        assertThat(results(attempts)).hasOnlyElementsOfType(Granted.class);
        assertThat(calls.sent).extracting(TxnRequest::getSuccessCount).containsExactly(TxnBatch.MAX_SIZE, 2);
    }

    @Test
    @DisplayName("A backend whose client has closed its scheduler sends at once")
    void sendsWithoutAScheduler() {
        open(shared, 0);
        occupyReleases();
        time.dispose();

        assertThat(results(release(commands(1)))).containsExactly(false);
    }

    @Test
    @DisplayName("A3: a cancelled attempt is not sent, and only the last cancel of a batch stops its call")
    void sendsNoCancelledAttempt() {
        open(shared, 3);
        occupyAttempts();
        List<CompletableFuture<AttemptResult>> attempts = attempt(commands(3));

        attempts.get(0).cancel(false);
        calls.holdNext(1);
        time.advanceTimeBy(MAX_DELAY);
        assertThat(calls.sent).extracting(TxnRequest::getSuccessCount).containsExactly(2);

        attempts.get(1).cancel(false);
        assertThat(calls.cancelled).hasValue(0);
        attempts.get(2).cancel(false);
        assertThat(calls.cancelled).hasValue(1);
    }

    @Test
    @DisplayName("A3: the next member gets a batch without the attempts that were cancelled meanwhile")
    void repeatsNoCancelledAttempt() {
        open(shared, 3);
        occupyAttempts();
        CompletableFuture<Void> rejection = calls.rejectNext();
        List<AcquireCommand> commands = commands(3);
        List<CompletableFuture<AttemptResult>> attempts = attempt(commands);
        time.advanceTimeBy(MAX_DELAY);

        attempts.get(0).cancel(true);
        rejection.complete(null);

        assertThat(results(attempts.subList(1, 3))).hasOnlyElementsOfType(Granted.class);
        assertThat(fixture.stored(commands.get(0).name())).isEmpty();
    }

    @Test
    @DisplayName("The cancelled gRPC context of the sending thread does not cancel a batch")
    void ignoresTheSendersContext() {
        open(shared, 2);
        occupyAttempts();
        List<CompletableFuture<AttemptResult>> attempts = attempt(commands(2));

        try (Context.CancellableContext ended = Context.ROOT.withCancellation()) {
            ended.cancel(null);
            ended.run(() -> time.advanceTimeBy(MAX_DELAY));
        }

        assertThat(results(attempts)).hasOnlyElementsOfType(Granted.class);
    }

    @Test
    @DisplayName("A4: a lost reply is an unknown outcome for each attempt, and a repeat finds its grant")
    void aLostReplyIsUnknownForEachAttempt() {
        open(shared, 2);
        List<AcquireCommand> commands = commands(2);
        occupyAttempts();
        List<CompletableFuture<AttemptResult>> attempts = attempt(commands);
        calls.holdNext(1);
        time.advanceTimeBy(MAX_DELAY);
        waitUntil(
                "the batch is applied",
                () -> !fixture.stored(commands.get(0).name()).isEmpty());

        calls.loseReplies();

        for (int i = 0; i < commands.size(); i++) {
            AcquireCommand command = commands.get(i);
            assertFails(attempts.get(i), command.name(), Kind.UNKNOWN);
            assertThat(token(get(backend.tryAcquire(command))))
                    .isEqualTo(fixture.stored(command.name()).get(0).getCreateRevision());
        }
    }

    @Test
    @DisplayName("A7: a revoked etcd lease fails only the attempt that uses it")
    void isolatesARejectedAttempt() {
        open(shared, 2);
        List<AcquireCommand> commands = commands(2);
        occupyAttempts();
        AcquireCommand probe = command(name(), holder());
        List<CompletableFuture<AttemptResult>> probing = attempt(List.of(probe));
        time.advanceTimeBy(MAX_DELAY);
        results(probing);
        long reusedNext = fixture.stored(probe.name()).get(0).getLease();
        get(backend.release(probe.name(), probe.holder()));
        LeaseGrpc.newBlockingStub(channel)
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(reusedNext).build());

        List<CompletableFuture<AttemptResult>> attempts = attempt(commands);
        calls.deliver();

        assertFails(attempts.get(0), commands.get(0).name(), Kind.TRANSIENT);
        assertThat(get(Mono.fromFuture(attempts.get(1)))).isInstanceOf(Granted.class);
    }

    @Test
    @DisplayName("A server with a low limit of operations gets the attempts one by one")
    void splitsALargeBatch() {
        open(EtcdServer.start("--max-txn-ops=4"), 5);
        occupyAttempts();

        List<CompletableFuture<AttemptResult>> attempts = attempt(commands(5));
        calls.deliver();

        assertThat(results(attempts)).hasOnlyElementsOfType(Granted.class);
        assertThat(calls.sent).hasSize(1 + 5);
    }

    @Test
    @DisplayName("A7: a full server rejects a batch of attempts, and accepts the releases that waited with it")
    void aFullServerRejectsAttemptsButAcceptsReleases() {
        open(EtcdServer.start(), 4);
        List<AcquireCommand> held = commands(2);
        held.forEach(command -> get(backend.tryAcquire(command)));
        List<AcquireCommand> unanswered = occupyAttempts();
        occupyReleases();
        // etcd must accept these first, because gRPC delivers an error even without demand.
        unanswered.forEach(command -> waitUntil(
                "the entry is written", () -> !fixture.stored(command.name()).isEmpty()));
        MaintenanceGrpc.newBlockingStub(channel)
                .alarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setAlarm(AlarmType.NOSPACE)
                        .build());
        List<AcquireCommand> refused = commands(2);

        List<CompletableFuture<AttemptResult>> attempts = attempt(refused);
        List<CompletableFuture<Boolean>> releases = release(held);
        calls.deliver();

        assertThat(results(releases)).containsExactly(true, true);
        assertFails(attempts.get(0), refused.get(0).name(), Kind.UNKNOWN);
        assertThat(fixture.stored(refused.get(0).name())).isEmpty();
    }
}
