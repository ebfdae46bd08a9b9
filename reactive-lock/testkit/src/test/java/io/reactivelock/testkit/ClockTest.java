package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss.Reason;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Granted;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests a client with clocks that differ from the server's. */
class ClockTest {
    private static final String NAME = "lock";
    private static final Duration LEASE = Duration.ofSeconds(10);
    private static final Duration STEP = Duration.ofMillis(1);

    private final VirtualTimeScheduler trueTime = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(trueTime);

    @ParameterizedTest
    @ValueSource(doubles = {0.5, 0.6, 0.75, 0.9, 0.98, 1, 1.02, 1.25, 1.5, 2})
    @DisplayName("B16: two leases are never valid at once if the margin covers the difference in clock rate")
    void leasesNeverOverlapIfTheMarginCoversTheDrift(double rate) {
        Duration margin = marginFor(rate).plus(STEP);
        assertThat(overlap(rate, request -> request.driftMargin(margin).withoutRenewal()))
                .isZero();
        assertThat(overlap(rate, request -> request.driftMargin(margin).renewalInterval(LEASE.dividedBy(5))))
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.5, 0.6, 0.75, 0.9})
    @DisplayName("B16, control: two leases are valid at once if the margin covers only half of the difference")
    void leasesOverlapIfTheMarginIsTooSmall(double rate) {
        Duration margin = marginFor(rate).dividedBy(2);
        assertThat(overlap(rate, request -> request.driftMargin(margin).withoutRenewal()))
                .isPositive();
        assertThat(overlap(rate, request -> request.driftMargin(margin).renewalInterval(LEASE.dividedBy(5))))
                .isPositive();
    }

    @ParameterizedTest
    @CsvSource({"0.98, false", "1, false", "1.02, false", "0.95, true"})
    @DisplayName("B16: the default margin covers clocks that differ by 2 %")
    void coversTwoPercentByDefault(double rate, boolean overlaps) {
        assertThat(overlap(rate, UnaryOperator.identity()).isZero()).isNotEqualTo(overlaps);
    }

    @Test
    @DisplayName("A5, B9: a grant that a paused process reads after its lease time is refused and released")
    void refusesAGrantThatWasReadAfterAPause() {
        ClientTime time = new ClientTime(trueTime);
        FaultyLockBackend network = FaultyLockBackend.around(server, time);
        LockClient client = client(network, time);
        network.next(LockOperation.TRY_ACQUIRE, LockFault.delayReply(STEP));
        CompletableFuture<Lease> attempt =
                client.tryAcquire(request().waitTime(LEASE.multipliedBy(3))).toFuture();

        time.pause(LEASE.plus(LEASE.dividedBy(2)));

        assertThatThrownBy(attempt::join).cause().isInstanceOf(LockBackendException.class);
        trueTime.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(server.heldBy(NAME)).isEmpty();
    }

    @Test
    @DisplayName("B2, B9: after a pause the lease is lost, and a late answer to a renewal revives nothing")
    void losesTheLeaseInAPause() {
        ClientTime time = new ClientTime(trueTime);
        FaultyLockBackend network = FaultyLockBackend.around(server, time);
        Lease lease = acquire(client(network, time));
        network.always(LockOperation.RENEW, LockFault.delayReply(STEP));
        long sent = network.calls(LockOperation.RENEW);
        while (network.calls(LockOperation.RENEW) == sent) {
            trueTime.advanceTimeBy(STEP);
        }

        time.pause(LEASE);

        assertThat(lease.isValid()).isFalse();
        trueTime.advanceTimeBy(LEASE);
        assertThat(lease.isValid()).isFalse();
        assertThat(lease.lost().toFuture())
                .isCompletedWithValueMatching(loss -> loss.reason() == Reason.EXPIRED)
                .isCompletedWithValueMatching(loss -> !loss.noticedAfter().isZero());
        assertThat(server.heldBy(NAME)).isEmpty();
    }

    @Test
    @DisplayName("B4: renewal replies out of order only extend validity, and never beyond the server's expiry")
    void acceptsRenewalRepliesInAnyOrder() {
        ClientTime time = new ClientTime(trueTime);
        FaultyLockBackend network = FaultyLockBackend.around(server, time);
        for (int seconds : new int[] {3, 1, 4, 1, 5, 2, 6, 0}) {
            network.next(LockOperation.RENEW, LockFault.delayReply(Duration.ofSeconds(seconds)));
        }
        Lease lease = client(network, time)
                .acquire(request().renewalInterval(Duration.ofSeconds(2)))
                .toFuture()
                .join();
        long validUntil = 0;
        for (int millis = 0; millis < 20_000; millis++) {
            trueTime.advanceTimeBy(STEP);
            assertThat(lease.isValid()).isTrue();
            assertThat(lease.remaining()).isLessThan(server.remaining(NAME));
            long until = trueTime.now(TimeUnit.NANOSECONDS) + lease.remaining().toNanos();
            assertThat(until).isGreaterThanOrEqualTo(validUntil);
            validUntil = until;
        }
        assertThat(network.calls(LockOperation.RENEW)).isGreaterThan(8);
    }

    @Test
    @DisplayName("B10: after a suspension, the first check finds the lease lost")
    void losesTheLeaseInASuspension() {
        ClientTime time = new ClientTime(trueTime);
        Lease lease = acquire(client(FaultyLockBackend.around(server, time), time));
        time.suspend(LEASE);
        assertThat(lease.isValid()).isFalse();
        trueTime.advanceTimeBy(STEP);
        assertThat(lease.lost().toFuture())
                .succeedsWithin(Duration.ZERO)
                .extracting("reason", InstanceOfAssertFactories.type(Reason.class))
                .isEqualTo(Reason.SUSPENDED);
    }

    @Test
    @DisplayName("B10, control: without suspend detection, a lease looks valid after its lock was granted again")
    void aLostLeaseLooksValidWithoutSuspendDetection() {
        ClientTime time = new ClientTime(trueTime);
        LockClient client = LockClient.create(
                FaultyLockBackend.around(server, time),
                LockClientOptions.defaults().scheduler(time).withoutSuspendDetection());
        Lease lease = acquire(client);
        time.suspend(LEASE);
        take();
        assertThat(lease.isValid()).isTrue();
    }

    private static LockRequest request() {
        return LockRequest.of(NAME).leaseTime(LEASE);
    }

    private static LockClient client(FaultyLockBackend network, ClientTime time) {
        return LockClient.create(network, LockClientOptions.defaults().scheduler(time));
    }

    private Lease acquire(LockClient client) {
        return client.acquire(request()).toFuture().join();
    }

    /** Returns the margin that a slow clock needs: it sees a lease time L pass only after L divided by its rate. */
    private static Duration marginFor(double rate) {
        return Duration.ofNanos((long) (LEASE.toNanos() * Math.max(0, 1 - rate)));
    }

    private boolean take() {
        Granted granted = server.tryAcquire(new AcquireCommand(NAME, new Holder(1, 1), LEASE, 0, 1))
                .ofType(Granted.class)
                .block();
        return granted != null;
    }

    /** Returns how long the lease still looks valid while another holder has the lock, after renewals begin to fail. */
    private Duration overlap(double rate, UnaryOperator<LockRequest> terms) {
        server.forget();
        ClientTime time = new ClientTime(trueTime, rate);
        FaultyLockBackend network = FaultyLockBackend.around(server, trueTime);
        LockClient client = client(network, time);
        Lease lease = client.acquire(terms.apply(request())).toFuture().join();
        if (terms.apply(request()).renewalInterval().isPresent()) {
            trueTime.advanceTimeBy(LEASE.multipliedBy(3));
            assertThat(lease.isValid()).isTrue();
        }
        network.always(LockOperation.RENEW, LockFault.refuse(Kind.TRANSIENT));
        while (!take()) {
            trueTime.advanceTimeBy(STEP);
        }
        long others = trueTime.now(TimeUnit.NANOSECONDS);
        while (lease.isValid()) {
            trueTime.advanceTimeBy(STEP);
        }
        return Duration.ofNanos(trueTime.now(TimeUnit.NANOSECONDS) - others);
    }
}
