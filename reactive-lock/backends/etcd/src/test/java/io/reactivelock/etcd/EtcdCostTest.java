package io.reactivelock.etcd;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Grants.token;
import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.etcd.EtcdFixture.CHECK;
import static io.reactivelock.etcd.EtcdFixture.LEASE;
import static io.reactivelock.etcd.EtcdFixture.command;
import static io.reactivelock.etcd.EtcdFixture.name;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.Disposable;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Counts the server's work for a lock, and the state that remains afterwards. */
@Tag("nightly")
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
    @DisplayName("A released lock's etcd lease is reused only while it is fresh, so that a lock costs two writes")
    void reusesAFreshEtcdLease() {
        EtcdLockBackend backend = fixture.otherBackend();
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        backend.start(time);
        long before = metric("etcd_debugging_lease_granted_total");
        for (int i = 0; i < 20; i++) {
            cycle(backend);
        }
        assertThat(metric("etcd_debugging_lease_granted_total")).isEqualTo(before + 1);

        // B1: the rest of the etcd lease would now be shorter than the requested lease time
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
    @DisplayName("C10: a lock becomes free when its lease time ends, which is before its etcd lease ends")
    void freesALockAtItsLeaseTime() {
        EtcdLockBackend backend = fixture.otherBackend();
        VirtualTimeScheduler time = VirtualTimeScheduler.create();
        backend.start(time);
        String name = name();
        Holder holder = holder();
        Duration longer = Duration.ofMinutes(10); // outlasts the real time that this test takes
        get(backend.tryAcquire(new AcquireCommand(name, holder, longer, 0, 1)));
        time.advanceTimeBy(Duration.ofMinutes(5));
        get(backend.renew(List.of(new Renewal(name, holder, longer))).single());

        time.advanceTimeBy(longer.minusMillis(1));
        assertThat(get(fixture.backend.tryAcquire(command(name, holder())))).isInstanceOf(Busy.class);
        time.advanceTimeBy(Duration.ofMillis(1));

        waitUntil("the entry is deleted", () -> fixture.stored(name).isEmpty());
        backend.close().block(PATIENCE);
    }

    @Test
    @DisplayName("I1: a later note revokes the etcd lease of the earlier note, and notes are not among a lock's keys")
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
    @DisplayName("G7, C10: a closed backend leaves no etcd lease and no watch, and frees no lock that is still held")
    void closeLeavesNoEtcdLeaseOrWatch() {
        // a dedicated server, so that no other test's lease ends meanwhile
        try (EtcdServer server = EtcdServer.start();
                EtcdFixture alone = new EtcdFixture(server)) {
            assertCloseLeavesNothing(alone);
        }
    }

    private static void assertCloseLeavesNothing(EtcdFixture alone) {
        long granted = alone.metric("etcd_debugging_lease_granted_total");
        long revoked = alone.metric("etcd_debugging_lease_revoked_total");
        EtcdLockBackend backend = alone.otherBackend();
        String name = name();
        Holder holder = holder();
        Holder waiter = holder();
        Disposable listening = backend.lossSignals().orElseThrow().losses().subscribe();
        get(backend.enqueue(command(name, holder), CHECK));
        assertThat(get(backend.enqueue(command(name, waiter), CHECK))).isInstanceOf(Queued.class);
        waitUntil("holder and waiter are watched", () -> alone.metric("etcd_debugging_mvcc_watcher_total") == 2);
        get(backend.leave(name, waiter).thenReturn(true));
        waitUntil("only the holder is watched", () -> alone.metric("etcd_debugging_mvcc_watcher_total") == 1);
        cycle(backend);

        backend.close().block(PATIENCE);
        listening.dispose();

        waitUntil("nothing is watched", () -> alone.metric("etcd_debugging_mvcc_watch_stream_total") == 0);
        assertThat(get(alone.backend.tryAcquire(command(name, holder())))).isInstanceOf(Busy.class);
        alone.endLease(name);
        assertThat(alone.metric("etcd_debugging_lease_granted_total") - granted)
                .as("only the etcd lease of the other backend's attempt remains")
                .isEqualTo(alone.metric("etcd_debugging_lease_revoked_total") - revoked + 1);
    }

    @Test
    @DisplayName("D1, F9: a waiter behind a holder with a raised token gets a turn signal, and then a higher token")
    void aWaiterGetsATokenAboveARaisedOne() {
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
