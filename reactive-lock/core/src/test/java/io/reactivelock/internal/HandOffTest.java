package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Grants that the backend pushes to a waiter. */
class HandOffTest {
    private static final LockRequest REQUEST = LockRequest.of("a")
            .leaseTime(ofSeconds(10))
            .waitTime(ofSeconds(60))
            .renewalInterval(ofSeconds(3))
            .driftMargin(ofMillis(100));

    /** The server's clock when the client's clock reads zero. */
    private static final Duration SERVER = ofSeconds(1_000_000);

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final PausableTime paused = new PausableTime(time);
    private final ScriptedBackend.Queue backend = new ScriptedBackend.Queue();
    private final LockClient client =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(paused));
    private final List<Lease> leases = new ArrayList<>();

    private Disposable queued(LockRequest request) {
        Disposable acquire = client.acquire(request).subscribe(leases::add);
        backend.queued(0, SERVER);
        backend.log.clear();
        return acquire;
    }

    private Lease lease() {
        assertThat(leases).hasSize(1);
        return leases.get(0);
    }

    @ParameterizedTest // F3, F9
    @ValueSource(ints = {0, 400, 900})
    void theWinnerStartsAfterAnAttemptHasExtendedItsClaim(int late) {
        queued(REQUEST);
        paused.ahead(ofMillis(late)); // the signal waited in the kernel, or the process was paused
        backend.handOff(0);

        assertThat(leases).isEmpty();
        assertThat(backend.commands.get(1).holder())
                .isEqualTo(backend.commands.get(0).holder());
        backend.granted(1, 7);
        time.advanceTimeBy(Duration.ZERO);

        assertThat(lease().token().value()).isEqualTo(7);
        assertThat(lease().remaining()).isEqualTo(ofMillis(9_900));
        assertThat(backend.log).containsExactly("enqueue");
    }

    @Test // F3
    void theWinnerSurvivesAStallOfHalfItsLeaseTime() {
        queued(REQUEST);
        backend.handOff(0);
        backend.granted(1, 7);

        time.advanceTimeBy(ofSeconds(5)); // no renewal gets a reply

        assertThat(lease().isValid()).isTrue();
    }

    @Test // F9
    void aWaiterThatHasMissedItsClaimWaitsAgain() {
        queued(REQUEST);
        backend.handOff(0);
        backend.queued(1, SERVER.plusSeconds(2));

        assertThat(leases).isEmpty();
        assertThat(backend.log).containsExactly("enqueue");

        backend.handOff(0);
        backend.granted(2, 9);

        assertThat(lease().token().value()).isEqualTo(9);
    }

    @Test
    void aHandOffThatOvertookTheReplyIsConfirmed() {
        client.acquire(REQUEST).subscribe(leases::add);
        backend.queued(0, SERVER);
        time.advanceTimeBy(ofMillis(1_100)); // the waiter retries after about a second
        assertThat(backend.attempts).hasSize(2);
        backend.handOff(0);
        assertThat(leases).isEmpty();
        backend.queued(1, SERVER.plusSeconds(1)); // answered before the grant
        assertThat(backend.attempts).hasSize(3);
        backend.granted(2, 7);
        assertThat(lease().token().value()).isEqualTo(7);
    }

    @Test
    void confirmsAHandOffForALeaseWithoutRenewal() {
        queued(REQUEST.withoutRenewal());
        backend.handOff(0);
        assertThat(leases).isEmpty();
        backend.granted(1, 7);
        assertThat(lease().remaining()).isEqualTo(ofMillis(9_900));
    }

    @Test // A3, F5
    void leavingReleasesAHandOffThatCrossedTheCancel() {
        queued(REQUEST).dispose();
        backend.handOff(0);
        assertThat(leases).isEmpty();
        assertThat(backend.log).containsExactly("leave");
    }

    @Test // A6
    void ignoresAHandOffToAnotherHolder() {
        queued(REQUEST);
        backend.signals.tryEmitNext(new WaitSignal.HandOff(new Holder(1, 2))).orThrow();
        assertThat(leases).isEmpty();
        assertThat(backend.log).isEmpty();
    }
}
