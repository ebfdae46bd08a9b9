package io.reactivelock.internal;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Checks a held lease that changes its lease time, or its minimum or maximum hold time. */
class HoldLimitsTest {
    private static final LockRequest REQUEST = LockRequest.of("a")
            .leaseTime(ofSeconds(30))
            .waitTime(ofSeconds(4))
            .renewalInterval(ofSeconds(8))
            .driftMargin(ofMillis(100));

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final ScriptedBackend backend = new ScriptedBackend();
    private final LockClient client =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(time));
    private final List<Object> results = new ArrayList<>();

    private Lease acquired(LockRequest request) {
        List<Lease> leases = new ArrayList<>();
        client.acquire(request).subscribe(leases::add);
        backend.granted(0, 7);
        return leases.get(0);
    }

    private void holdAtLeast(Lease lease, Duration minimum) {
        lease.holdAtLeastFor(minimum).subscribe(results::add, results::add);
        time.advanceTime();
    }

    private void renewFor(Lease lease, Duration leaseTime) {
        lease.renewFor(leaseTime).subscribe(results::add, results::add);
        time.advanceTime();
    }

    private Duration asked(int renewal) {
        return backend.renewals.get(renewal).get(0).leaseTime();
    }

    @Test
    @DisplayName("C11: renewals and the release cover a minimum above the lease time, and validity does not grow")
    void coversAMinimumHoldAboveTheLeaseTime() {
        Lease lease = acquired(REQUEST);
        time.advanceTimeBy(ofSeconds(1));
        holdAtLeast(lease, ofMinutes(10));
        assertThat(asked(0)).isEqualTo(ofMinutes(10));
        assertThat(results).isEmpty();
        backend.renewed(0, true);
        assertThat(results).containsExactly(true);
        assertThat(lease.remaining()).isEqualTo(ofMillis(29_900));

        time.advanceTimeBy(ofSeconds(8));
        assertThat(asked(1)).isEqualTo(ofSeconds(592));
        backend.renewed(1, true);
        time.advanceTimeBy(ofSeconds(2));
        lease.release().subscribe();
        assertThat(asked(2)).isEqualTo(ofSeconds(590));
        assertThat(backend.releases).isEmpty();
    }

    @Test
    @DisplayName("C11: zero removes the minimum, and its renewal asks for the lease time")
    void zeroRemovesTheMinimumHold() {
        Lease lease = acquired(REQUEST.holdAtLeast(ofSeconds(20)));
        holdAtLeast(lease, ZERO);
        assertThat(asked(0)).isEqualTo(ofSeconds(30));
        backend.renewed(0, true);
        lease.release().subscribe();
        assertThat(backend.log).containsExactly("try", "renew", "release");
    }

    @Test
    @DisplayName("C11: an earlier renewal confirms nothing, and a failed one is repeated")
    void onlyALaterRenewalConfirmsTheChange() {
        Lease lease = acquired(REQUEST);
        time.advanceTimeBy(ofSeconds(9));
        holdAtLeast(lease, ofSeconds(5));
        backend.renewed(0, true);
        backend.renewalFailed(1, Kind.TRANSIENT);
        assertThat(results).isEmpty();
        time.advanceTimeBy(ofMillis(500));
        backend.renewed(2, true);
        assertThat(results).containsExactly(true);
    }

    @Test
    @DisplayName("C11: a backend that keeps the lock for less fails the change, and the previous minimum applies")
    void failsTheChangeIfTheBackendGrantsLess() {
        Lease lease = acquired(REQUEST);
        holdAtLeast(lease, ofMinutes(10));
        backend.renewalReplies
                .get(0)
                .tryEmitNext(new RenewalResult.Renewed(lease.backendHolder(), ofSeconds(30)))
                .orThrow();
        time.advanceTimeBy(ofSeconds(4));
        assertThat(results).singleElement().isInstanceOf(LockBackendException.class);

        assertThat(lease.isValid()).isTrue();
        lease.release().subscribe();
        assertThat(backend.log).endsWith("release");
    }

    @Test
    @DisplayName("C11: a second change fails while one is pending, and a loss answers false")
    void rejectsASecondChangeAndAnswersFalseAfterALoss() {
        Lease lease = acquired(REQUEST);
        holdAtLeast(lease, ofMinutes(1));
        holdAtLeast(lease, ofMinutes(2));
        assertThat(results).singleElement().isInstanceOf(IllegalStateException.class);
        results.clear();
        backend.renewed(0, false);
        holdAtLeast(lease, ofMinutes(1));
        assertThat(results).containsExactly(false, false);
    }

    @Test
    @DisplayName("C11, B15: a new maximum counts from the call, resumes the renewals, and revives no lease")
    void aNewMaximumHoldCountsFromTheCall() {
        Lease lease = acquired(REQUEST.maxHold(ofSeconds(10)));
        List<LeaseLoss> losses = new ArrayList<>();
        lease.lost().subscribe(losses::add);
        time.advanceTimeBy(ofSeconds(9));
        assertThat(backend.renewals).isEmpty();

        assertThat(lease.holdAtMostFor(ofSeconds(25))).isTrue();
        time.advanceTime();
        backend.renewed(0, true);
        time.advanceTimeBy(ofMillis(24_999));
        assertThat(losses).isEmpty();
        time.advanceTimeBy(ofMillis(1));
        assertThat(losses).extracting(LeaseLoss::reason).containsExactly(LeaseLoss.Reason.MAX_HOLD);
        assertThat(lease.holdAtMostFor(ofSeconds(25))).isFalse();
    }

    @Test
    @DisplayName("A10: a minimum that the backend or the lease cannot keep is rejected at call time")
    void rejectsAnImpossibleLimitAtCallTime() {
        backend.leaseTimes = new LeaseTimes(ofSeconds(15), ofSeconds(60), ofSeconds(1));
        Lease lease = acquired(REQUEST.withoutRenewal());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> lease.holdAtLeastFor(ofSeconds(61)))
                .withMessage("the minimum hold time with this backend must be at most 1m, but was 61s");
        assertThatIllegalArgumentException().isThrownBy(() -> lease.renewFor(ofSeconds(61)));
        assertThatIllegalArgumentException().isThrownBy(() -> lease.holdAtMostFor(ofSeconds(-1)));
        assertThatIllegalStateException().isThrownBy(() -> lease.holdAtLeastFor(ofSeconds(1)));
    }

    @Test
    @DisplayName("C12, B16: a longer lease time counts from its confirmation, with a margin of the same share")
    void aLongerLeaseTimeCountsFromItsConfirmation() {
        Lease lease = acquired(REQUEST);
        renewFor(lease, ofMinutes(10));
        assertThat(asked(0)).isEqualTo(ofMinutes(10));
        assertThat(lease.remaining()).isEqualTo(ofMillis(29_900));

        backend.renewed(0, true);
        assertThat(results).containsExactly(true);
        assertThat(lease.remaining()).isEqualTo(ofSeconds(598));
        time.advanceTimeBy(ofSeconds(597));
        assertThat(asked(1)).isEqualTo(ofMinutes(10));
        assertThat(lease.isValid()).isTrue();
    }

    @Test
    @DisplayName("C12, B1: a longer lease time does not count while a shorter renewal can still overtake it")
    void aLongerLeaseTimeWaitsForAShorterRenewalInFlight() {
        Lease lease = acquired(REQUEST);
        time.advanceTimeBy(ofSeconds(9));
        renewFor(lease, ofMinutes(10));
        backend.renewed(1, true);
        assertThat(results).isEmpty();
        assertThat(lease.remaining()).isEqualTo(ofMillis(29_900));

        backend.renewed(0, true);
        time.advanceTimeBy(ofMillis(500));
        backend.renewed(2, true);
        assertThat(results).containsExactly(true);
        assertThat(lease.remaining()).isEqualTo(ofSeconds(598));
    }

    @Test
    @DisplayName("C12: the previous lease time applies if a longer one is not confirmed in time")
    void keepsTheOldLeaseTimeIfTheNewOneIsNotConfirmed() {
        Lease lease = acquired(REQUEST);
        renewFor(lease, ofMinutes(10));
        time.advanceTimeBy(ofSeconds(4));
        assertThat(results).singleElement().isInstanceOf(LockBackendException.class);

        backend.renewed(0, true);
        assertThat(lease.remaining()).isEqualTo(ofMillis(25_900));
        time.advanceTimeBy(ofSeconds(5));
        assertThat(asked(backend.renewals.size() - 1)).isEqualTo(ofSeconds(30));
    }

    @Test
    @DisplayName("C12, B1: a shorter lease time counts at once, and an earlier reply does not change it")
    void aShorterLeaseTimeCountsAtOnce() {
        Lease lease = acquired(REQUEST);
        time.advanceTimeBy(ofSeconds(11));
        renewFor(lease, ofSeconds(3));
        assertThat(lease.remaining()).isEqualTo(ofMillis(2_990));
        backend.renewed(0, true);
        assertThat(lease.remaining()).isEqualTo(ofMillis(2_990));

        backend.renewed(1, true);
        assertThat(results).containsExactly(true);
        time.advanceTimeBy(ofSeconds(1));
        assertThat(asked(2)).isEqualTo(ofSeconds(3));
    }

    @Test
    @DisplayName("C12: a lease without renewal renews only on request, and replaces a cancelled request")
    void aLeaseWithoutRenewalRenewsOnlyOnRequest() {
        Lease lease = acquired(REQUEST.withoutRenewal());
        time.advanceTimeBy(ofSeconds(20));
        lease.renewFor(ofMinutes(1)).subscribe().dispose();
        renewFor(lease, ofMinutes(1));
        backend.renewed(backend.renewals.size() - 1, true);
        int sent = backend.renewals.size();

        time.advanceTimeBy(ofSeconds(59));
        assertThat(results).containsExactly(true);
        assertThat(lease.isValid()).isTrue();
        assertThat(backend.renewals).hasSize(sent);
    }

    @Test
    @DisplayName("C12, F10: a grant with another lease time is not handed to a local waiter")
    void doesNotHandOffAGrantWithAChangedLeaseTime() {
        List<Lease> leases = new ArrayList<>();
        client.acquire(REQUEST).subscribe(leases::add);
        client.acquire(REQUEST).subscribe(leases::add);
        backend.granted(0, 7, 2, false);
        renewFor(leases.get(0), ofSeconds(1));
        backend.renewed(0, true);
        leases.get(0).release().subscribe();

        assertThat(leases).hasSize(1);
        assertThat(backend.releases).hasSize(1);
    }
}
