package io.reactivelock.internal;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("C13: a lease for work that cannot be cancelled")
class UncancellableWorkTest {
    private static final LockRequest REQUEST = LockRequest.of("a").uncancellableWork();

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final PausableTime clocks = new PausableTime(time);
    private final ScriptedBackend backend = new ScriptedBackend();
    private final LockClient client =
            LockClient.create(backend, LockClientOptions.defaults().scheduler(clocks));

    private Lease acquired(LockRequest request) {
        List<Lease> leases = new ArrayList<>();
        client.acquire(request).subscribe(leases::add);
        backend.granted(backend.attempts.size() - 1, 7);
        return leases.get(0);
    }

    @Test
    void delaysTheClosingUntilItsRelease() {
        Lease lease = acquired(REQUEST);
        Lease other = acquired(LockRequest.of("b"));
        CompletableFuture<Void> closed = client.close().toFuture();
        time.advanceTimeBy(ofSeconds(4));
        assertThat(backend.released).containsExactly(other.backendHolder());
        backend.releases.get(0).tryEmitValue(true).orThrow();

        CompletableFuture<Boolean> released = lease.release().toFuture();
        assertThat(closed).isNotDone();
        backend.releases.get(1).tryEmitValue(true).orThrow();
        assertThat(released).isCompletedWithValue(true);
        assertThat(closed).isCompleted();
        assertThat(backend.log).endsWith("dispose");
    }

    @Test
    void renewsAfterTheCallerOfCloseHasLeft() {
        Lease lease = acquired(REQUEST);
        CompletableFuture<Void> closed = client.close().toFuture();
        time.advanceTimeBy(ofSeconds(5));
        assertThat(closed).isCompleted();

        time.advanceTimeBy(ofSeconds(5));
        backend.renewed(0, true);
        assertThat(lease.remaining()).isGreaterThan(ofSeconds(28));
        lease.release().subscribe();
        backend.releases.get(0).tryEmitValue(true).orThrow();
        assertThat(backend.log).containsExactly("try", "renew", "release", "dispose");
    }

    @Test
    void keepsItsLockAfterAStepOfTheClockUntilItsRelease() {
        Lease lease = acquired(REQUEST);
        clocks.stepWall(ofSeconds(5));
        assertThat(lease.isValid()).isFalse();
        time.advanceTimeBy(ofSeconds(1));
        assertThat(backend.releases).isEmpty();

        assertThat(lease.release().toFuture()).isCompletedWithValue(false);
        lease.release().subscribe();
        assertThat(backend.releases).hasSize(1);
    }

    @Test
    void endsAtItsMaximumHoldTime() {
        Lease lease = acquired(REQUEST.maxHold(ofSeconds(7)));
        client.close().subscribe();
        time.advanceTimeBy(ofSeconds(7));

        assertThat(backend.released).containsExactly(lease.backendHolder());
        backend.releases.get(0).tryEmitValue(true).orThrow();
        assertThat(backend.log).endsWith("dispose");
    }
}
