package io.reactivelock.upgrades;

import static io.reactivelock.upgrades.application.Scenario.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.reactivelock.FencingToken;
import io.reactivelock.Holder;
import io.reactivelock.Permits;
import io.reactivelock.fencing.StaleTokenException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult.Busy;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.upgrades.application.Application;
import io.reactivelock.upgrades.application.DailyJob;
import io.reactivelock.upgrades.application.GuardedApplication;
import io.reactivelock.upgrades.application.MonitoredJobs;
import io.reactivelock.upgrades.application.Scenario;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** Checks that today's code understands the parts of a loaded {@link Scenario}. */
final class ScenarioChecks {
    private ScenarioChecks() {}

    /** Today's job finds the recorded period, and records the next one where the release would look for it. */
    static void jobPeriods(Application today) {
        Mono<Instant> recorded = today.backend()
                .notes()
                .orElseThrow()
                .read("reactive-lock:period:" + DailyJob.NAME)
                .map(note -> Instant.ofEpochMilli(note.token()));
        Instant next = DailyJob.PERIOD.plus(Scenario.DAY);
        assertThat(await(recorded)).isEqualTo(DailyJob.PERIOD);

        DailyJob.catchUp(today, next.plusSeconds(3600));

        assertThat(await(recorded)).isEqualTo(next);
    }

    /** Today's observer learns when one job has succeeded, and that the other one has yet to run. */
    static void jobSuccesses(Application today) {
        LockNote success = await(MonitoredJobs.note(today, MonitoredJobs.SUCCEEDED));
        LockNote waiting = await(MonitoredJobs.note(today, MonitoredJobs.WAITING));
        assertThat(success.token()).isEqualTo(DailyJob.PERIOD.toEpochMilli());
        assertThat(waiting.token()).isOne();

        MonitoredJobs.observe(today, MonitoredJobs.SUCCEEDED, job -> {
            assertThat(job.lastSuccess()).contains(success.since());
            assertThat(job.due()).contains(nextMidnight(success.since()));
        });
        MonitoredJobs.observe(today, MonitoredJobs.WAITING, job -> {
            assertThat(job.lastSuccess()).isEmpty();
            assertThat(job.due()).contains(nextMidnight(waiting.since()));
        });
    }

    private static Instant nextMidnight(Instant time) {
        return time.truncatedTo(ChronoUnit.DAYS).plus(Scenario.DAY);
    }

    static void locks(Application today) {
        LockBackend backend = today.backend();
        Function<String, AcquireCommand> lock = name -> new AcquireCommand(name, newHolder(), today.leaseTime(), 0, 1);

        assertThat(await(backend.tryAcquire(lock.apply(Scenario.HELD))))
                .as("a held lock")
                .isInstanceOf(Busy.class);
        assertThat(await(backend.release(Scenario.RAISED, newHolder())))
                .as("a release by another holder")
                .isFalse();
        assertThat(await(backend.tryAcquire(lock.apply(Scenario.RAISED))))
                .as("a held lock with a raised token")
                .isInstanceOf(Busy.class);

        await(backend.release(Scenario.RAISED, Scenario.RAISED_HOLDER));
        for (String name : List.of(Scenario.RAISED, Scenario.RELEASED)) {
            assertThat(Scenario.acquire(backend, lock.apply(name)))
                    .as("the next token of '%s'", name)
                    .isGreaterThan(Scenario.TOKEN);
        }
    }

    static void repeatedRelease(LockBackend backend) {
        assertThat(await(backend.release(Scenario.RELEASED, Scenario.RELEASED_HOLDER)))
                .as("a repeated release by the last holder")
                .isTrue();
    }

    static void notes(LockNotes notes) {
        assertThat(await(notes.write(Scenario.HELD, Scenario.TOKEN - 1, "stale", Scenario.DAY)))
                .as("a note with a stale token")
                .isFalse();
        LockNote note = await(notes.read(Scenario.HELD));
        assertThat(note).extracting(LockNote::token, LockNote::text).containsExactly(Scenario.TOKEN, Scenario.NOTE);
        assertThat(note.since()).isCloseTo(Instant.now(), within(12, ChronoUnit.HOURS));
    }

    /** Two of three permits are taken under each name. */
    static void permits(LockBackend permits) {
        for (String name : List.of(Scenario.SINGLE_PERMITS, Scenario.SHARED_PERMITS)) {
            assertThat(await(permits.tryAcquire(take(name, 2))))
                    .as("two more permits of '%s'", name)
                    .isInstanceOf(Busy.class);
        }
        assertThat(Scenario.acquire(permits, take(Scenario.SHARED_PERMITS, 1)))
                .as("the token of the last permit")
                .isGreaterThan(Scenario.TOKEN);
        assertThat(await(permits.release(Scenario.SINGLE_PERMITS, Scenario.SINGLE_PERMIT_HOLDER)))
                .as("a release by the stored holder")
                .isTrue();
        assertThat(await(permits.tryAcquire(take(Scenario.SINGLE_PERMITS, 3)))).isInstanceOf(Granted.class);
    }

    static void fences(GuardedApplication today) {
        FencingToken lower = new FencingToken(Scenario.TOKEN - 1, Scenario.HOLDER);
        assertStale(today.write(lower), Scenario.TOKEN);
        assertStale(today.guard().advance(Scenario.RESOURCE, lower), Scenario.TOKEN);
        assertStale(
                today.guard().advance(Scenario.RESOURCE, new FencingToken(Scenario.TOKEN, newHolder())),
                Scenario.TOKEN);

        await(today.write(Scenario.FENCE));

        await(today.guard().advance(Scenario.RESOURCE, new FencingToken(Scenario.TOKEN + 1, newHolder())));
        assertStale(today.write(Scenario.FENCE), Scenario.TOKEN + 1);
    }

    static void assertStale(Mono<?> call, long highest) {
        assertThatThrownBy(() -> await(call))
                .isInstanceOfSatisfying(
                        StaleTokenException.class,
                        stale -> assertThat(stale.highest()).isEqualTo(highest));
    }

    private static AcquireCommand take(String name, int count) {
        return new AcquireCommand(name, newHolder(), Scenario.DAY, 0, 1, new Permits(count, 3));
    }

    static Holder newHolder() {
        UUID id = UUID.randomUUID();
        return new Holder(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }
}
