package io.reactivelock.internal;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.Consistency;
import io.reactivelock.spi.LeaseTimes;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Races expiry, renewal, loss and release of one lease on several threads. Each result must match some sequential order
 * of the same calls. (B2, B4, B5, C6, G5)
 */
@Tag("nightly")
class LeaseLincheckTest {
    private static final LockRequest REQUEST = LockRequest.of("a").leaseTime(Duration.ofSeconds(10));

    private static final int ROUNDS = 10;

    /**
     * Limits the run. Lincheck's threads synchronize at each call, which is a hundred times slower on a busy machine.
     */
    private static final Duration ENOUGH = Duration.ofSeconds(20);

    @Test
    void allOperationsAreLinearizable() {
        long start = System.nanoTime();
        for (int round = 0; round < ROUNDS && System.nanoTime() - start < ENOUGH.toNanos(); round++) {
            new StressOptions()
                    .iterations(30)
                    .invocationsPerIteration(100)
                    .threads(3)
                    .actorsPerThread(3)
                    .check(Subject.class);
        }
    }

    public static class Subject implements LockBackend {
        private final AtomicLong now = new AtomicLong();
        private final AtomicInteger releases = new AtomicInteger();
        private final DefaultLockClient client =
                new DefaultLockClient(this, LockClientOptions.defaults().scheduler(new InlineScheduler(now)));
        private final Lease lease =
                Objects.requireNonNull(client.acquire(REQUEST).block());
        private final NamedLock lock =
                (NamedLock) client.runtime.timers.snapshot().get(0);

        @Operation
        public boolean isValid() {
            return lease.isValid();
        }

        @Operation
        public void renewed() {
            lock.onRenewed(
                    new RenewalResult.Renewed(lease.backendHolder(), REQUEST.leaseTime()),
                    client.runtime.clock.timestamp());
        }

        @Operation
        public void taken() {
            lock.onTaken(lease.backendHolder());
        }

        @Operation
        public String release() {
            Boolean released = lease.release().block();
            return releases.get() > 1 ? "released twice" : "released: " + released;
        }

        @Operation
        public void timePasses() {
            now.addAndGet(Duration.ofSeconds(6).toNanos());
        }

        @Override
        public Mono<AttemptResult> tryAcquire(AcquireCommand command) {
            return Mono.just(new AttemptResult.Granted(1, 1, false, command.leaseTime()));
        }

        @Override
        public Flux<RenewalResult> renew(List<Renewal> renewals) {
            return Flux.never();
        }

        @Override
        public Mono<Boolean> release(String name, Holder holder) {
            return Mono.fromCallable(() -> releases.incrementAndGet() == 1);
        }

        @Override
        public Consistency consistency() {
            return Consistency.LINEARIZABLE;
        }

        @Override
        public LeaseTimes leaseTimes() {
            return new LeaseTimes(Duration.ofMillis(1), Duration.ofDays(1), Duration.ofMillis(1));
        }

        @Override
        public Mono<Void> ping() {
            return Mono.empty();
        }

        @Override
        public Mono<Void> close() {
            return Mono.empty();
        }
    }
}
