package io.reactivelock.etcd;

import static io.reactivelock.etcd.EtcdFixture.CHECK;
import static io.reactivelock.etcd.EtcdFixture.LEASE;
import static io.reactivelock.etcd.EtcdFixture.PATIENCE;
import static io.reactivelock.etcd.EtcdFixture.await;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.get;
import static io.reactivelock.etcd.EtcdFixture.holder;
import static io.reactivelock.etcd.EtcdFixture.name;
import static io.reactivelock.etcd.EtcdFixture.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.WaitSignal.Turn;
import io.reactivelock.testservers.EtcdExtension;
import io.reactivelock.testservers.EtcdServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** What the server has to do for a lock, and what is left of it afterwards. */
class EtcdCostTest {
    @RegisterExtension
    static final EtcdExtension ETCD = EtcdExtension.ofOnesOwn();

    private static EtcdFixture fixture;

    @BeforeAll
    static void open() {
        fixture = new EtcdFixture(EtcdServer.start());
    }

    @AfterAll
    static void close() {
        fixture.close();
        fixture.server.close();
    }

    @Test
    @DisplayName(
            "A released lock's lease is used again while it is fresh, so that a lock costs two writes; later it is not")
    void usesLeasesAgain() {
        EtcdLockBackend backend = fixture.otherBackend();
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        backend.start(time);
        long before = metric("etcd_debugging_lease_granted_total");
        for (int i = 0; i < 20; i++) {
            cycle(backend);
        }
        assertThat(metric("etcd_debugging_lease_granted_total")).isEqualTo(before + 1);

        // B1: what is left of it would be less than was asked for
        time.advanceTimeBy(Duration.ofMillis(1_001));
        cycle(backend);
        assertThat(metric("etcd_debugging_lease_granted_total")).isEqualTo(before + 2);
        backend.close().block(PATIENCE);
    }

    @Test
    @DisplayName("B1, F1: a repeated attempt renews the etcd lease, even if its entry was the server's last write")
    void renewsOnAnIdleServer() {
        String name = name();
        Holder holder = holder();
        Holder waiter = holder();
        get(fixture.backend.tryAcquire(command(name, holder)));
        long before = metric("etcd_debugging_lease_renewed_total");

        assertThat(get(fixture.backend.tryAcquire(command(name, holder)))).isInstanceOf(Granted.class);
        assertThat(metric("etcd_debugging_lease_renewed_total")).isEqualTo(before + 1);

        get(fixture.backend.enqueue(command(name, waiter), PATIENCE));
        assertThat(get(fixture.backend.enqueue(command(name, waiter), PATIENCE)))
                .isInstanceOf(Queued.class);
        assertThat(metric("etcd_debugging_lease_renewed_total")).isEqualTo(before + 2);
        get(fixture.backend.leave(name, waiter).thenReturn(true));
        get(fixture.backend.release(name, holder));
    }

    @Test
    @DisplayName("C10: a lock comes free when its lease time is over, not when its etcd lease ends, which is later")
    void endsInTime() {
        EtcdLockBackend backend = fixture.otherBackend();
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        backend.start(time);
        String name = name();
        Holder holder = holder();
        Duration longer = Duration.ofMinutes(10); // than the server's time that this test takes
        get(backend.tryAcquire(new AcquireCommand(name, holder, longer, 0, 1)));
        time.advanceTimeBy(Duration.ofMinutes(5));
        get(backend.renew(List.of(new Renewal(name, holder, longer))).single());

        time.advanceTimeBy(longer.minusMillis(1));
        assertThat(get(fixture.backend.tryAcquire(command(name, holder())))).isInstanceOf(Busy.class);
        time.advanceTimeBy(Duration.ofMillis(1));

        await("the entry is deleted", () -> fixture.stored(name).isEmpty());
        backend.close().block(PATIENCE);
    }

    @Test
    @DisplayName("I1: a later note ends the lease of the earlier one, and no note is among the keys of a lock")
    void endsTheLeaseOfAnEarlierNote() {
        LockNotes notes = fixture.backend.notes().orElseThrow();
        String name = name();
        long revoked = metric("etcd_debugging_lease_revoked_total");
        for (long token = 1; token <= 5; token++) {
            assertThat(get(notes.write(name, token, "run " + token, Duration.ofDays(30))))
                    .isTrue();
        }
        assertThat(metric("etcd_debugging_lease_revoked_total")).isGreaterThanOrEqualTo(revoked + 4);
        assertThat(fixture.stored(name)).isEmpty();
    }

    private static void cycle(EtcdLockBackend backend) {
        String name = name();
        Holder holder = holder();
        assertThat(get(backend.tryAcquire(command(name, holder)))).isInstanceOf(Granted.class);
        assertThat(get(backend.release(name, holder))).isTrue();
    }

    @Test
    @DisplayName("G7, C10: a backend that is closed leaves no lease and no watch, and frees nothing that is still held")
    void leavesNothing() {
        // of its own, on which no lease of another test ends meanwhile
        try (EtcdServer server = EtcdServer.start();
                EtcdFixture alone = new EtcdFixture(server)) {
            leavesNothing(alone);
        }
    }

    private static void leavesNothing(EtcdFixture alone) {
        long granted = alone.metric("etcd_debugging_lease_granted_total");
        long revoked = alone.metric("etcd_debugging_lease_revoked_total");
        EtcdLockBackend backend = alone.otherBackend();
        String name = name();
        Holder holder = holder();
        Holder waiter = holder();
        Disposable listening = backend.lossSignals().orElseThrow().losses().subscribe();
        get(backend.enqueue(command(name, holder), CHECK));
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Queued.class);
        await("both are watched", () -> alone.metric("etcd_debugging_mvcc_watcher_total") == 2);
        get(backend.leave(name, waiter).thenReturn(true));
        await("the waiter is not", () -> alone.metric("etcd_debugging_mvcc_watcher_total") == 1);
        cycle(backend);

        backend.close().block(PATIENCE);
        listening.dispose();

        await("nothing is watched", () -> alone.metric("etcd_debugging_mvcc_watch_stream_total") == 0);
        assertThat(get(alone.backend.tryAcquire(command(name, holder())))).isInstanceOf(Busy.class);
        alone.endLease(name);
        assertThat(alone.metric("etcd_debugging_lease_granted_total") - granted)
                .as("but for the one that the other backend has from its attempt")
                .isEqualTo(alone.metric("etcd_debugging_lease_revoked_total") - revoked + 1);
    }

    @Test
    @DisplayName("D1, F9: a waiter behind a holder whose token was raised gets a higher one, and is not handed its own")
    void raisedTokens() {
        EtcdLockBackend backend = fixture.otherBackend();
        String name = name();
        Holder holder = holder();
        Holder waiter = holder();
        Sinks.One<Holder> called = Sinks.one();
        Disposable signals = backend.signals().ofType(Turn.class).subscribe(turn -> called.tryEmitValue(turn.holder()));
        long raised = token(get(backend.tryAcquire(new AcquireCommand(name, holder, LEASE, 1L << 50, 1))));
        assertThat(raised).isEqualTo((1L << 50) + 1);
        get(backend.enqueue(command(name, waiter), CHECK));
        get(backend.release(name, holder));

        assertThat(get(called.asMono())).isEqualTo(waiter);
        assertThat(token(get(backend.enqueue(command(name, waiter), CHECK)))).isEqualTo(raised + 1);
        signals.dispose();
        get(backend.release(name, waiter));
        backend.close().block(PATIENCE);
    }

    private static long metric(String name) {
        return fixture.metric(name);
    }
}
