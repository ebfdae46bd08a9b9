package io.reactivelock.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests a job with a minimum hold time whose fence is above the tokens of the store. */
class RefusedGrantTest {
    private static final long FENCE = 1L << 60;
    private static final LockRequest JOB = LockRequest.of("job")
            .leaseTime(Duration.ofMinutes(1))
            .holdAtLeast(Duration.ofSeconds(30))
            .waitTime(Duration.ofSeconds(1));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend store = InMemoryLockBackend.create(time);
    private final LockClient locks =
            LockClient.create(store, LockClientOptions.defaults().scheduler(time));

    private final LockClient skipping = new DelegatingLockClient(locks) {
        @Override
        public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> work) {
            return tryWithLock(request, work);
        }
    };

    private final FencingGuard guard = new FencingGuard() {
        @Override
        public Mono<Void> advance(String resource, FencingToken token) {
            return token.value() > FENCE
                    ? Mono.empty()
                    : Mono.error(new StaleTokenException(resource, token.value(), FENCE, null));
        }

        @Override
        public FencingGuardOptions options() {
            return FencingGuardOptions.defaults();
        }
    };

    @AfterEach
    void close() {
        assertThat(run(locks.close())).isCompleted();
    }

    private <T> CompletableFuture<T> run(Mono<T> call) {
        CompletableFuture<T> result = call.toFuture();
        time.advanceTimeBy(Duration.ofSeconds(2));
        return result;
    }

    @Test
    void aSingleTryRunsAboveTheFenceAndThenKeepsTheLock() { // D4, C10
        Mono<String> job =
                guard.withLock(skipping, JOB, lease -> Mono.just("ran")).defaultIfEmpty("skipped");

        assertThat(run(job)).isCompletedWithValue("ran");
        assertThat(run(job)).isCompletedWithValue("skipped");
    }

    @Test
    void aLeaseWithoutRenewalRecoversToo() { // D4
        assertThat(run(guard.withLock(skipping, JOB.withoutRenewal(), lease -> Mono.just("ran"))))
                .isCompletedWithValue("ran");
    }

    @Test
    void aWaiterDoesNotTimeOutBehindItsRefusedGrant() { // D4
        Mono<String> job =
                guard.withLockMany(locks, JOB, lease -> Mono.just("ran")).single();

        assertThat(run(job)).isCompletedWithValue("ran");
    }

    @Test
    void aRefusalWithinTheWorkKeepsTheMinimum() { // C10
        assertThat(run(locks.withLock(JOB, lease -> guard.advance()))).isCompletedExceptionally();
        assertThat(store.heldBy("job")).isPresent();
    }

    @Test
    void aRefusedReentryKeepsTheMinimumOfItsOuterLease() { // C10
        Mono<String> inner = guard.withLock(locks, JOB.reentrant(), lease -> Mono.just("ran"))
                .onErrorReturn(StaleTokenException.class, "refused");

        assertThat(run(locks.withLock(JOB, lease -> inner))).isCompletedWithValue("refused");
        assertThat(store.heldBy("job")).isPresent();
    }
}
