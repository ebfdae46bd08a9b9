package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.ContractTime;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests recipes whose work, notes or leases fail, on virtual time. */
class RecipeFailuresTest {
    private static final LockRequest REQUEST = LockRequest.of("a");

    private final VirtualTimeScheduler scheduler = VirtualTimeScheduler.create();
    private final ContractTime time = ContractTime.virtual(scheduler);
    private final InMemoryLockBackend server = InMemoryLockBackend.create(scheduler);
    private final LockClient locks = LockClient.create(server, time.options());

    @Test
    @DisplayName("I2, G9: a candidate that takes part leads again after its work has failed or completed")
    void candidacyOutlivesItsWork() {
        AtomicInteger terms = new AtomicInteger();
        Duration pause = locks.options().maxBackOff();

        CompletableFuture<Void> candidacy = LeaderElection.create(locks, "one")
                .takePart(REQUEST, term -> terms.incrementAndGet() == 1 ? Mono.error(new Exception()) : Mono.empty())
                .toFuture();
        assertThat(terms).hasValue(1);
        assertThat(server.heldBy("a")).isEmpty();

        scheduler.advanceTimeBy(pause.multipliedBy(2));
        assertThat(terms).hasValue(3);
        assertThat(candidacy).isNotDone();
    }

    @Test
    @DisplayName("I1: a job runs although its note cannot be written")
    void notesOnlyInform() {
        LockedJob job = jobWithNotes(Mono.error(new IllegalStateException("driver")));
        Mono<String> run = job.skipIfHeld(lease -> Mono.just("done"));

        assertThat(time.await(run)).isEqualTo("done");
    }

    @Test
    @DisplayName("I1: an unreadable note fails with the backend's error, or else with an unknown outcome")
    void unreadableNoteIsAnError() {
        LockBackendException refusal = new LockBackendException("a", Kind.PERMANENT, "no rights", null);
        assertThatThrownBy(() -> time.await(jobWithNotes(Mono.error(refusal)).lastRun()))
                .isSameAs(refusal);

        assertUnknown(jobWithNotes(Mono.error(new IllegalStateException("driver"))), "the backend failed");
        assertUnknown(jobWithNotes(Mono.never()), "no answer within");
    }

    @Test
    @DisplayName("I5: a set of locks is invalid once one of its leases is lost")
    void oneLossInvalidatesTheSet() {
        HeldLocks held = new HeldLocks(List.of(
                time.await(locks.acquire(LockRequest.of("a"))), time.await(locks.acquire(LockRequest.of("b")))));
        assertThat(held.isValid()).isTrue();

        server.steal("b");
        time.await(held.lost());

        assertThat(held.leases().get(0).isValid()).isTrue();
        assertThat(held.isValid()).isFalse();
    }

    private void assertUnknown(LockedJob job, String reason) {
        assertThatThrownBy(() -> time.await(job.lastRun()))
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNKNOWN));
    }

    private LockedJob jobWithNotes(Mono<LockNote> reply) {
        LockNotes notes = new LockNotes() {
            @Override
            public Mono<Boolean> write(String name, long token, String text, Duration kept) {
                return reply.hasElement();
            }

            @Override
            public Mono<LockNote> read(String name) {
                return reply;
            }
        };
        LockBackend backend = new DelegatingLockBackend(server) {
            @Override
            public Optional<LockNotes> notes() {
                return Optional.of(notes);
            }
        };
        return LockedJob.create(
                LockClient.create(backend, time.options()), REQUEST.waitTime(Duration.ofSeconds(1)), "one");
    }
}
