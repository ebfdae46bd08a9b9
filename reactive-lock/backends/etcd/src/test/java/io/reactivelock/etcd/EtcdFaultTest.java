package io.reactivelock.etcd;

import static io.reactivelock.Answers.untilAnswered;
import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.CHECK;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.name;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.reactivelock.Grants;
import io.reactivelock.Holder;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.WaitSignal.HandOff;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.NetworkFaultContract;
import io.reactivelock.testservers.TcpFaults.Cut;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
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
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests network faults on a backend behind a proxy. The fixture's own connections bypass the proxy. */
@Tag("nightly")
class EtcdFaultTest implements NetworkFaultContract {
    @RegisterExtension
    static final EtcdExtension ETCD = new EtcdExtension();

    private EtcdFixture fixture;
    private TcpProxy proxy;
    private EtcdLockBackend backend;

    @BeforeEach
    void open() {
        fixture = new EtcdFixture(ETCD.server());
        proxy = TcpProxy.to(ETCD.server().host(), ETCD.server().port());
        backend = EtcdLockBackend.create("http://" + proxy.host() + ":" + proxy.port())
                .replyTimeout(PATIENCE);
        backend.connect().block(PATIENCE);
    }

    @AfterEach
    void close() {
        proxy.heal();
        backend.close().block(PATIENCE);
        proxy.close();
        fixture.close();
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

    /** Small enough to cut inside each part of each message. */
    @Override
    public int bytesBetweenCuts() {
        return 61;
    }

    @Override
    public Duration leaseTime() {
        return Duration.ofSeconds(2);
    }

    @Test
    @DisplayName("A1: a grant with a lost reply has an unknown outcome, and expires after its lease time")
    void lostGrantExpires() {
        HeldReplies calls = new HeldReplies();
        EtcdLockBackend cutOff = EtcdLockBackend.create(
                        List.of(ClientInterceptors.intercept(fixture.newChannel(), calls)))
                .replyTimeout(PATIENCE);
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        cutOff.start(time);
        AcquireCommand command = new AcquireCommand(name(), holder(), Duration.ofHours(1), 0, 1);
        calls.holdNext(1);

        StepVerifier.create(cutOff.tryAcquire(command))
                .then(() -> waitUntil(
                        "the lock was granted",
                        () -> !fixture.stored(command.name()).isEmpty()))
                .then(calls::loseReplies)
                .expectErrorSatisfies(
                        e -> assertThat(((LockBackendException) e).kind()).isEqualTo(Kind.UNKNOWN))
                .verify(PATIENCE);

        // Only etcd's lease ends such a grant. It has the right length, and the backend never starts it again.
        time.advanceTimeBy(command.leaseTime().multipliedBy(2));
        cutOff.ping().then(cutOff.close()).block(PATIENCE);
        assertThat(calls.keepAlives).hasValue(0);
        assertThat(fixture.leaseSeconds(command.name())).isEqualTo(EtcdLease.seconds(command.leaseTime()));
        fixture.endLease(command.name());
        waitUntil("the lock is free", () -> fixture.stored(command.name()).isEmpty());
    }

    @Test
    @DisplayName("A4: a call without a reply ends after the reply timeout, with an unknown outcome")
    void reportsSilenceAsUnknown() {
        // the channel connects with patience, and only the call that must time out is impatient
        ManagedChannel channel = ManagedChannelBuilder.forAddress(proxy.host(), proxy.port())
                .usePlaintext()
                .build();
        EtcdLockBackend patient = EtcdLockBackend.create(List.of(channel)).replyTimeout(PATIENCE);
        EtcdLockBackend impatient = patient.replyTimeout(Duration.ofMillis(500));
        patient.ping().block(PATIENCE);
        proxy.swallowReplies();

        StepVerifier.create(impatient.tryAcquire(command(name(), holder())))
                .expectErrorSatisfies(
                        e -> assertThat(((LockBackendException) e).kind()).isEqualTo(Kind.UNKNOWN))
                .verify(PATIENCE);

        channel.shutdownNow();
        impatient.close().then(patient.close()).block(PATIENCE);
    }

    @Test
    @DisplayName("A12: a grant with a reply above the channel's limit is an unknown outcome")
    void reportsAnOversizedReplyAsUnknown() {
        assertUnknownAfterItsEffect(
                command(name(), holder()),
                1,
                (call, channel) -> channel.newCall(call, CallOptions.DEFAULT.withMaxInboundMessageSize(1)));
    }

    @Test
    @DisplayName("A12: a grant is an unknown outcome if etcd refuses the second request, which raises its token")
    void reportsARefusedSecondRequestAsUnknown() {
        AcquireCommand raising = new AcquireCommand(name(), holder(), EtcdFixture.LEASE, Long.MAX_VALUE / 2, 1);
        assertUnknownAfterItsEffect(
                raising,
                2,
                (call, channel) -> channel.newCall(
                        call.toBuilder()
                                .setFullMethodName("etcdserverpb.KV/Refused")
                                .build(),
                        CallOptions.DEFAULT));
    }

    @Test
    @DisplayName("A14: an acquire that arrives after its holder has left takes no lock")
    void voidsAnAcquireThatArrivesLate() {
        AtomicReference<TxnRequest> delayed = new AtomicReference<>();
        Channel direct = fixture.newChannel();
        Channel channel = ClientInterceptors.intercept(direct, new ClientInterceptor() {
            @Override
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> call, CallOptions options, Channel next) {
                return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(call, options)) {
                    @Override
                    public void sendMessage(Q request) {
                        if (request instanceof TxnRequest first && delayed.compareAndSet(null, first)) {
                            cancel("the request is still on its way", null);
                        } else {
                            super.sendMessage(request);
                        }
                    }

                    @Override
                    public void halfClose() {
                        if (!call.equals(KVGrpc.getTxnMethod()) || hasDelayed.getAndSet(true)) {
                            super.halfClose();
                        }
                    }
                };
            }

            private final AtomicBoolean hasDelayed = new AtomicBoolean();
        });
        EtcdLockBackend cutOff = EtcdLockBackend.create(List.of(channel)).replyTimeout(PATIENCE);
        AcquireCommand command = command(name(), holder());
        StepVerifier.create(cutOff.tryAcquire(command))
                .expectError(LockBackendException.class)
                .verify(PATIENCE);

        assertThat(get(cutOff.release(command.name(), command.holder()))).isFalse();

        assertThatThrownBy(() -> ClientCalls.blockingUnaryCall(
                        direct, KVGrpc.getTxnMethod(), CallOptions.DEFAULT, delayed.get()))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.NOT_FOUND));
        assertThat(fixture.stored(command.name())).isEmpty();
        cutOff.close().block(PATIENCE);
    }

    private void assertUnknownAfterItsEffect(AcquireCommand command, int failingTransaction, Fault fault) {
        AtomicInteger transactions = new AtomicInteger();
        Channel channel = ClientInterceptors.intercept(fixture.newChannel(), new ClientInterceptor() {
            @Override
            @SuppressWarnings("unchecked") // the fault keeps the method's types
            public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> call, CallOptions options, Channel next) {
                return call.equals(KVGrpc.getTxnMethod()) && transactions.incrementAndGet() == failingTransaction
                        ? (ClientCall<Q, R>) fault.apply(call, next)
                        : next.newCall(call, options);
            }
        });
        EtcdLockBackend faulty = EtcdLockBackend.create(List.of(channel)).replyTimeout(PATIENCE);

        StepVerifier.create(faulty.tryAcquire(command))
                .expectErrorSatisfies(
                        e -> assertThat(((LockBackendException) e).kind()).isEqualTo(Kind.UNKNOWN))
                .verify(PATIENCE);

        assertThat(get(faulty.release(command.name(), command.holder()))).isTrue();
        faulty.close().block(PATIENCE);
    }

    private interface Fault {
        ClientCall<?, ?> apply(MethodDescriptor<?, ?> call, Channel channel);
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("F6: a hand-off and a loss that happen while the connection is broken are signalled afterwards")
    void deliversMissedSignalsAfterAReconnect(Cut cut) {
        String name = name();
        String lost = name();
        Holder first = holder();
        Holder waiter = holder();
        Holder loser = holder();
        get(fixture.backend.tryAcquire(command(name, first)));
        get(backend.tryAcquire(command(lost, loser)));
        Sinks.One<Holder> handOffSignal = Sinks.one();
        Sinks.One<Holder> lossSignal = Sinks.one();
        Disposable signals = Flux.merge(
                        backend.signals()
                                .ofType(HandOff.class)
                                .doOnNext(handOff -> handOffSignal.tryEmitValue(handOff.holder())),
                        backend.lossSignals().orElseThrow().losses().doOnNext(lossSignal::tryEmitValue))
                .subscribe();
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Queued.class);

        proxy.refuse();
        proxy.cut(cut);
        get(fixture.backend.release(name, first));
        fixture.endLease(lost);
        proxy.heal();

        assertThat(get(handOffSignal.asMono())).isEqualTo(waiter);
        assertThat(get(lossSignal.asMono())).isEqualTo(loser);
        signals.dispose();
    }

    @Test
    @DisplayName("F1: a release that etcd has compacted while the connection was broken is found at the next check")
    void findsACompactedReleaseAtTheNextCheck() {
        String name = name();
        Holder first = holder();
        Holder waiter = holder();
        get(fixture.backend.tryAcquire(command(name, first)));
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Queued.class);

        proxy.refuse();
        proxy.cut(Cut.RESET);
        get(fixture.backend.release(name, first));
        fixture.compact();
        proxy.heal();

        assertThat(get(untilAnswered(backend.enqueue(command(name, waiter), CHECK))))
                .isInstanceOf(Granted.class);
        assertThat(get(untilAnswered(backend.release(name, waiter)))).isTrue();
    }

    @Test
    @DisplayName("A3, G2, G7: attempts that are cancelled at any moment leave no lock once they are compensated")
    void aCancelAtAnyMomentLeavesNoLock() {
        String name = name();
        List<Holder> holders = Stream.generate(Grants::holder).limit(500).toList();
        Flux.fromIterable(holders)
                .flatMap(
                        holder -> backend.enqueue(command(oneOf(name, holder), holder), CHECK)
                                .takeUntilOther(Mono.delay(Duration.ofNanos(holder.low() & 0x7fffff))),
                        32)
                .blockLast(PATIENCE);
        // a cancelled request may still arrive after its leave, so the leaves are repeated
        waitUntil("all entries are deleted", () -> {
            Flux.fromIterable(holders)
                    .flatMap(holder -> backend.leave(oneOf(name, holder), holder), 32)
                    .blockLast(PATIENCE);
            return Stream.iterate(0, i -> i + 1)
                    .limit(16)
                    .allMatch(i -> fixture.stored(name + ":" + i).isEmpty());
        });
    }

    /** Maps a holder to one of sixteen locks. */
    private static String oneOf(String name, Holder holder) {
        return name + ":" + (holder.high() & 15);
    }
}
