package io.reactivelock.recipes;

import static java.time.Instant.EPOCH;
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
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

/** Tests failures of a recipe's work, notes and leases, in virtual time. */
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
    void runsAJobEvenIfItsNoteCannotBeWritten() {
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
    @DisplayName("G11: under onErrorContinue, a job and an election end with the failure of their work")
    void reportsFailedWorkUnderOnErrorContinue() {
        IllegalStateException failure = new IllegalStateException("as planned");
        Mono<Object> job = LockedJob.create(locks, REQUEST, "one").skipIfHeld(lease -> Mono.error(failure));
        Mono<Object> election = LeaderElection.create(locks, "one")
                .lead(REQUEST, term -> Mono.error(failure))
                .next();

        for (Mono<Object> recipe : List.of(job, election)) {
            assertThatThrownBy(() -> time.await(recipe.onErrorContinue((e, value) -> {})))
                    .isSameAs(failure);
            assertThat(server.heldBy("a")).isEmpty();
        }
    }

    @Test
    @DisplayName("G11: onErrorContinue applies to the operators of the work")
    void workSeesOnErrorContinue() {
        Mono<List<Integer>> work = Flux.just(0, 1).map(divisor -> 1 / divisor).collectList();
        Mono<List<Integer>> job = LockedJob.create(locks, REQUEST, "one").skipIfHeld(lease -> work);
        Mono<List<Integer>> election =
                LeaderElection.create(locks, "one").lead(REQUEST, term -> work).single();

        for (Mono<List<Integer>> recipe : List.of(job, election)) {
            assertThat(time.await(recipe.onErrorContinue((e, value) -> {}))).containsExactly(1);
        }
    }

    @Test
    @DisplayName("G11: under onErrorContinue, an unreadable note is an error, not an absent note")
    void reportsAnUnreadableNoteUnderOnErrorContinue() {
        Mono<LockNote> malformed = Mono.just("high").map(token -> new LockNote(Long.parseLong(token), EPOCH, ""));
        Mono<LockNote> unknownOutcome = Mono.just(new LockNote(1, EPOCH, "POSTPONED 0 one"));

        assertThatThrownBy(() -> time.await(jobWithNotes(malformed).lastRun().onErrorContinue((e, value) -> {})))
                .isInstanceOf(LockBackendException.class);
        assertThatThrownBy(
                        () -> time.await(jobWithNotes(unknownOutcome).lastRun().onErrorContinue((e, value) -> {})))
                .isInstanceOf(IllegalArgumentException.class);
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
