package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LeaseTimes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Checks the end of a lease with a minimum hold time. */
class HoldAtLeastTest {
    private static final LockRequest REQUEST = LockRequest.of("a")
            .leaseTime(ofSeconds(30))
            .waitTime(ofSeconds(5))
            .renewalInterval(ofSeconds(9))
            .driftMargin(ofMillis(100))
            .holdAtLeast(ofSeconds(20));

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final ScriptedBackend backend = new ScriptedBackend();
    private final LockClientOptions options =
            LockClientOptions.defaults().scheduler(time).localHandOff(10, ofSeconds(60));
    private final LockClient client = LockClient.create(backend, options);
    private final List<Object> released = new ArrayList<>();

    private Lease acquired(int attempt) {
        List<Lease> leases = new ArrayList<>();
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(attempt, 7, 5, false);
        return leases.get(0);
    }

    private Duration renewedFor(int renewal) {
        return backend.renewals.get(renewal).get(0).leaseTime();
    }

    @Test
    @DisplayName("C10: an early release shortens the lock to the rest of the minimum hold, and sends no release")
    void anEarlyReleaseShortensTheLockToTheMinimumHold() {
        Lease lease = acquired(0);
        time.advanceTimeBy(ofSeconds(5));
        lease.release().subscribe(released::add);

        assertThat(lease.isValid()).isFalse();
        assertThat(renewedFor(0)).isEqualTo(ofSeconds(15));
        backend.renewed(0, true);
        assertThat(released).as("before the end of the reply").isEmpty();
        backend.renewalEnded(0);
        assertThat(released).containsExactly(true);
        time.advanceTimeBy(ofSeconds(60));
        assertThat(backend.log).containsExactly("try", "renew");
    }

    @Test
    @DisplayName("C10: a confirmed shortening stands, even if its reply ends with an error")
    void aConfirmedShorteningSurvivesALaterError() {
        acquired(0).release().subscribe(released::add);

        backend.renewed(0, true);
        backend.renewalFailed(0, Kind.PERMANENT);

        assertThat(released).containsExactly(true);
    }

    @Test
    @DisplayName("C10: the time that the attempt was in flight does not count as held")
    void theMinimumHoldCountsFromTheGrant() {
        List<Lease> leases = new ArrayList<>();
        client.acquire(REQUEST).subscribe(leases::add);
        time.advanceTimeBy(ofSeconds(2));
        backend.granted(0, 7, 5, false);
        leases.get(0).release().subscribe(released::add);

        assertThat(renewedFor(0)).isEqualTo(ofSeconds(20));
    }

    @Test
    @DisplayName("C10: a release after the minimum hold is sent as usual, and a lease that the backend has lost "
            + "reports false")
    void releasesAfterTheMinimumHoldAndReportsALostLease() {
        Lease lease = acquired(0);
        time.advanceTimeBy(ofSeconds(10));
        backend.renewed(0, true);
        time.advanceTimeBy(ofSeconds(10));
        lease.release().subscribe(released::add);
        assertThat(backend.log).endsWith("release");

        Lease taken = acquired(1);
        int renewals = backend.renewals.size();
        taken.release().subscribe(released::add);
        backend.renewed(renewals, false);
        backend.renewalEnded(renewals);
        assertThat(released).containsExactly(false);
    }

    @Test
    @DisplayName("C10: the shortening waits for a renewal in flight, which would undo it, but at most for half"
            + " of the rest")
    void theShorteningWaitsForARenewalInFlight() {
        Lease lease = acquired(0);
        time.advanceTimeBy(ofSeconds(9));
        assertThat(backend.log).containsExactly("try", "renew");
        lease.release().subscribe(released::add);
        assertThat(backend.log).containsExactly("try", "renew");
        time.advanceTimeBy(ofSeconds(1));
        backend.renewed(0, true);
        assertThat(renewedFor(1)).isEqualTo(ofSeconds(10));

        Lease silent = acquired(1);
        time.advanceTimeBy(ofSeconds(9));
        silent.release().subscribe(released::add);
        time.advanceTimeBy(ofSeconds(6));
        assertThat(renewedFor(3)).isBetween(ofSeconds(5), ofSeconds(6));
    }

    @Test
    @DisplayName("C10: a failed shortening is repeated with the time that is left by then")
    void repeatsAFailedShorteningWithTheTimeThatIsLeft() {
        Lease lease = acquired(0);
        lease.release().subscribe(released::add);
        assertThat(renewedFor(0)).isEqualTo(ofSeconds(20));
        backend.renewalFailed(0, Kind.TRANSIENT);
        time.advanceTimeBy(ofSeconds(1));
        assertThat(renewedFor(1)).isBetween(ofSeconds(19), ofSeconds(20));
        backend.renewalFailed(1, Kind.TRANSIENT);
        time.advanceTimeBy(ofSeconds(3));
        assertThat(backend.renewals).hasSize(3);
        assertThat(renewedFor(2)).isBetween(ofSeconds(16), ofSeconds(19));
        backend.renewed(2, true);
        backend.renewalEnded(2);
        assertThat(released).containsExactly(true);
    }

    @Test
    @DisplayName("C10: no waiter of the same client gets the lock before the minimum hold ends")
    void handsNothingOffDuringTheMinimumHold() {
        Lease lease = acquired(0);
        List<Lease> next = new ArrayList<>();
        client.acquire(REQUEST).subscribe(next::add);
        lease.release().subscribe(released::add);
        assertThat(next).isEmpty();
        assertThat(backend.log).startsWith("try", "renew");
    }

    @Test
    @DisplayName("C10: a lease that ends because its client closes also keeps the lock for the minimum hold")
    void keepsTheMinimumHoldWhenTheClientCloses() {
        acquired(0);
        client.close().subscribe();
        assertThat(backend.log).contains("renew").doesNotContain("release");
        assertThat(renewedFor(0)).isEqualTo(ofSeconds(20));
    }

    @Test
    @DisplayName("C10: the shortening respects the backend's minimum lease time")
    void respectsTheBackendsMinimumLeaseTime() {
        backend.leaseTimes = new LeaseTimes(ofSeconds(15), ofSeconds(60), ofSeconds(1));
        Lease lease = acquired(0);
        time.advanceTimeBy(ofSeconds(8));
        lease.release().subscribe(released::add);
        assertThat(renewedFor(0)).isEqualTo(ofSeconds(15));
    }
}
