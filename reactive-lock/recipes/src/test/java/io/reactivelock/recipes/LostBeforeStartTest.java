package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.DelegatingLockClient;
import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The process pauses between the grant and the work, so the lease is over before any timer has run. */
@DisplayName("B17: no work starts on a lost lease")
class LostBeforeStartTest {
    private static final LockRequest REQUEST = LockRequest.of("a");

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final PausableScheduler process = new PausableScheduler(time);
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockClientOptions options = LockClientOptions.defaults().scheduler(process);
    private final List<Boolean> validAtStart = new ArrayList<>();
    private boolean hasPaused;

    private void pauseOnce() {
        if (!hasPaused) {
            hasPaused = true;
            process.pause();
            time.advanceTimeBy(REQUEST.leaseTime());
        }
    }

    private Mono<String> work(Lease lease) {
        validAtStart.add(lease.isValid());
        return Mono.just("done");
    }

    private void assertNotStarted(Publisher<?> call) {
        CompletableFuture<?> result = Flux.from(call).then().toFuture();
        process.resume();
        assertThat(validAtStart).isEmpty();
        assertThat(result).failsWithin(Duration.ZERO).withThrowableThat().withCauseInstanceOf(LeaseLostException.class);
    }

    private LockClient withSlowDelivery() {
        return LockClient.create(server, options.deliveryScheduler(Schedulers.fromExecutor(delivery -> {
            pauseOnce();
            delivery.run();
        })));
    }

    private LockClient withSlowNote() {
        LockNotes notes = new LockNotes() {
            @Override
            public Mono<Boolean> write(String name, long token, String text, Duration kept) {
                pauseOnce();
                return Mono.just(true);
            }

            @Override
            public Mono<LockNote> read(String name) {
                return Mono.empty();
            }
        };
        LockBackend backend = new DelegatingLockBackend(server) {
            @Override
            public Optional<LockNotes> notes() {
                return Optional.of(notes);
            }
        };
        return LockClient.create(backend, options);
    }

    @Test
    void startsNoWorkAfterASlowDelivery() {
        assertNotStarted(withSlowDelivery().withLock(REQUEST, this::work));
    }

    @Test
    void startsNoStreamAfterASlowDelivery() {
        assertNotStarted(withSlowDelivery().withLockMany(REQUEST, this::work));
    }

    @Test
    void startsNoWorkAfterASlowAdvance() {
        FencingGuard guard = new FencingGuard() {
            @Override
            public Mono<Void> advance(String resource, FencingToken token) {
                return Mono.fromRunnable(() -> pauseOnce());
            }

            @Override
            public FencingGuardOptions options() {
                return FencingGuardOptions.defaults();
            }
        };
        assertNotStarted(guard.withLock(LockClient.create(server, options), REQUEST, this::work));
    }

    @Test
    void startsNoJobAfterASlowNote() {
        assertNotStarted(LockedJob.create(withSlowNote(), REQUEST, "one").skipIfHeld(this::work));
    }

    @Test
    void campaignsAgainAfterASlowNote() {
        CompletableFuture<String> result = LeaderElection.create(withSlowNote(), "one")
                .lead(REQUEST, this::work)
                .single()
                .toFuture();
        process.resume();
        time.advanceTimeBy(options.maxBackOff());

        assertThat(validAtStart).containsExactly(true);
        assertThat(result).isCompletedWithValue("done");
    }

    @Test
    void startsNoWorkAfterTheSlowAcquireOfAnotherLock() {
        LockClient locks = new DelegatingLockClient(LockClient.create(server, options)) {
            @Override
            public <T> Mono<T> withLock(LockRequest request, Function<? super Lease, ? extends Mono<? extends T>> job) {
                if (request.name().equals("b")) {
                    pauseOnce();
                }
                return super.withLock(request, job);
            }
        };
        assertNotStarted(MultiLock.of("a", "b")
                .withLocks(locks, held -> work(held.leases().get(0))));
    }
}
