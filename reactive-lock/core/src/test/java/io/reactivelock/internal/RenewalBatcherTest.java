package io.reactivelock.internal;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.Renewal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Checks the renewal of thousands of leases that are due at the same time. */
class RenewalBatcherTest {
    private static final int LEASES = 5_500;

    @AutoClose("dispose")
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final ScriptedBackend backend = new ScriptedBackend();
    private final DefaultLockClient client =
            new DefaultLockClient(backend, LockClientOptions.defaults().scheduler(time));
    private final List<Lease> leases = new ArrayList<>();

    @BeforeEach
    void grantAtOnce() {
        backend.onAttempt = attempt -> backend.granted(attempt, 7);
    }

    private void acquire(Duration renewalInterval) {
        for (int i = 0; i < LEASES; i++) {
            LockRequest request = LockRequest.of("n" + i).leaseTime(ofSeconds(10));
            client.acquire(request.renewalInterval(renewalInterval)).subscribe(leases::add);
        }
    }

    private List<String> renewedNames() {
        return backend.renewals.stream()
                .flatMap(List::stream)
                .map(Renewal::name)
                .toList();
    }

    @Test // B5, B6
    void roundsAreLimitedAndSpacedAndOmitReleasedLeases() {
        acquire(ofMillis(1_600));
        time.advanceTimeBy(ofMillis(1_600));
        assertThat(backend.renewals).hasSize(1);
        Set<String> renewed = Set.copyOf(renewedNames());
        leases.stream()
                .filter(lease -> !renewed.contains(lease.name()))
                .limit(550)
                .forEach(lease -> lease.release().subscribe());

        client.acquire(LockRequest.of("n0").leaseTime(ofSeconds(10)).waitTime(ofMillis(5)))
                .onErrorComplete()
                .subscribe(); // another timer goes off meanwhile
        time.advanceTimeBy(ofMillis(9));
        assertThat(backend.renewals).hasSize(1);
        time.advanceTimeBy(ofMillis(1));
        assertThat(backend.renewals).hasSize(2);
        time.advanceTimeBy(ofMillis(100));

        assertThat(backend.renewals)
                .hasSize(5)
                .allSatisfy(round -> assertThat(round).hasSizeLessThanOrEqualTo(1_000));
        assertThat(renewedNames()).hasSize(LEASES - 550).doesNotHaveDuplicates();
        assertThat(client.runtime.timers.snapshot()).noneMatch(RenewalBatcher.class::isInstance);
    }

    @Test // B6
    void aLeaseThatIsDueAgainIsNotQueuedTwice() {
        acquire(ofMillis(16)); // each lease is due again every 8 ms
        time.advanceTimeBy(ofMillis(16 + 40));

        assertThat(renewedNames()).hasSize(5_000).doesNotHaveDuplicates();
    }
}
