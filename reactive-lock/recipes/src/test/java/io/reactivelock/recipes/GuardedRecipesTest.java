package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("Recipes with a guard")
class GuardedRecipesTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final long HIGH_FENCE = 1L << 40;
    private static final LockRequest REQUEST = LockRequest.of("report").waitTime(Duration.ofSeconds(30));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockClient locks =
            LockClient.create(server, LockClientOptions.defaults().scheduler(time));
    private final ScriptedGuard guard = new ScriptedGuard();
    private final LockedJob job = LockedJob.create(locks, REQUEST, "pod-1").guard(guard);
    private final LeaderElection election =
            LeaderElection.create(locks, "pod-1").guard(guard);

    /** The tokens under which the work has run after their advance. */
    private final List<Long> runs = new ArrayList<>();

    private final List<Throwable> errors = new ArrayList<>();

    enum Recipe {
        SINGLE_RUN,
        SCHEDULE,
        ELECTION
    }

    @AfterEach
    void stopTime() {
        time.dispose();
    }

    private Mono<Void> work(Lease lease) {
        return Mono.fromRunnable(() -> {
            assertThat(guard.advances).contains(Map.of(lease.name(), lease.token()));
            runs.add(lease.token().value());
        });
    }

    /** Lets the recipe make its first attempt. */
    private void start(Recipe recipe) {
        Mono<Void> call = switch (recipe) {
            case SINGLE_RUN -> job.skipIfHeld(this::work);
            case SCHEDULE -> job.catchUp().every(HOUR, this::work);
            case ELECTION -> election.lead(REQUEST, this::work).then();
        };
        call.subscribe(null, errors::add);
        time.advanceTimeBy(recipe == Recipe.SCHEDULE ? HOUR : Duration.ZERO);
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("D4: a rejected token is replaced at once, and the work runs once")
    void acquiresAgainAboveTheFence(Recipe recipe) {
        guard.fence = HIGH_FENCE;
        start(recipe);

        assertThat(runs).singleElement().satisfies(token -> assertThat(token).isGreaterThan(HIGH_FENCE));
        assertThat(errors).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @DisplayName("I14: the work waits for a guard whose storage is down for a short time")
    void outlastsAShortOutageOfTheGuard(Recipe recipe) {
        guard.outage = Kind.TRANSIENT;
        start(recipe);
        time.advanceTimeBy(Duration.ofSeconds(10));
        assertThat(runs).isEmpty();

        guard.outage = null;
        time.advanceTimeBy(Duration.ofSeconds(30));
        assertThat(runs).hasSize(1);
        assertThat(errors).isEmpty();
    }

    @Test
    @DisplayName("I11: a failed advance leaves its period unclaimed")
    void aFailedAdvanceDoesNotUseUpThePeriod() {
        start(Recipe.SCHEDULE);
        guard.outage = Kind.PERMANENT;
        time.advanceTimeBy(HOUR);
        assertThat(runs).hasSize(1);

        guard.outage = null;
        job.catchUp().every(HOUR, this::work).subscribe(null, errors::add);
        time.advanceTime();
        assertThat(runs).hasSize(2);
        assertThat(errors).isEmpty();
    }

    @Test
    @DisplayName("G9: a candidate whose guard fails permanently frees the lock, and leads after the repair")
    void anElectionOutlastsAPermanentFailureOfTheGuard() {
        guard.outage = Kind.PERMANENT;
        start(Recipe.ELECTION);
        time.advanceTimeBy(HOUR);
        assertThat(runs).isEmpty();
        assertThat(server.heldBy("report")).isEmpty();

        guard.outage = null;
        time.advanceTimeBy(REQUEST.leaseTime());
        assertThat(runs).hasSize(1);
        assertThat(errors).isEmpty();
    }

    @Test
    @DisplayName("E2: a multi-lock whose advance fails releases its locks, and does not call the work")
    void aMultiLockFailsWithItsAdvance() {
        guard.outage = Kind.TRANSIENT;
        MultiLock.of("a", "b")
                .guard(guard)
                .withLocks(locks, held -> Mono.error(new AssertionError("the work has run")))
                .subscribe(null, errors::add);
        time.advanceTime();

        assertThat(errors).singleElement().isInstanceOf(FencingGuardException.class);
        assertThat(server.heldBy("a")).isEmpty();
        assertThat(server.heldBy("b")).isEmpty();
    }

    @Test
    @DisplayName("I11: a job that takes all permits records its periods like any exclusive one")
    void aJobWithAllPermitsCatchesUp() {
        LockedJob writer = LockedJob.create(locks, REQUEST.permits(2, 2), "pod-1")
                .guard(guard)
                .catchUp();
        writer.every(HOUR, this::work)
                .timeout(HOUR.plusMinutes(1), Mono.empty(), time)
                .subscribe(null, errors::add);
        time.advanceTimeBy(Duration.ofMinutes(150));
        assertThat(runs).hasSize(1);

        writer.every(HOUR, this::work).subscribe(null, errors::add);
        time.advanceTime();
        assertThat(runs).hasSize(2);
        assertThat(errors).isEmpty();
    }
}
