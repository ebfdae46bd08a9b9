package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("The periods of LockedJob.every")
class JobPeriodsTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private LockRequest request = LockRequest.of("report");
    private boolean hasNotes = true;

    /** The minutes at which the job ran, by the clock of the instance that ran it. */
    private final List<Long> runs = new ArrayList<>();

    private final class Instance implements LockNotes {
        final PausableScheduler threads = new PausableScheduler(time);
        UnaryOperator<Mono<LockNote>> reads = UnaryOperator.identity();
        UnaryOperator<Mono<Boolean>> writes = UnaryOperator.identity();

        LockedJob job() {
            LockBackend store = new DelegatingLockBackend(server) {
                @Override
                public Optional<LockNotes> notes() {
                    return hasNotes ? Optional.of(Instance.this) : Optional.empty();
                }
            };
            return LockedJob.create(
                    LockClient.create(store, LockClientOptions.defaults().scheduler(threads)), request, "pod");
        }

        Disposable start(Duration interval) {
            return job().every(interval, lease -> run()).subscribe();
        }

        Disposable startWithCatchUp(Duration interval) {
            return job().catchUp().every(interval, lease -> run()).subscribe();
        }

        Mono<Void> run() {
            return Mono.fromRunnable(() -> runs.add(threads.now(TimeUnit.MILLISECONDS) / 60_000));
        }

        @Override
        public Mono<Boolean> write(String name, long token, String text, Duration kept) {
            return writes.apply(server.notes().orElseThrow().write(name, token, text, kept));
        }

        @Override
        public Mono<LockNote> read(String name) {
            return reads.apply(server.notes().orElseThrow().read(name));
        }
    }

    private void advanceToMinute(long minute) {
        time.advanceTimeTo(Instant.ofEpochSecond(60 * minute));
    }

    private Instance paused(Duration interval) {
        Instance instance = new Instance();
        instance.start(interval);
        instance.threads.pause();
        return instance;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("I11: a late trigger does not repeat a run, with or without notes")
    void aLateTriggerDoesNotRepeatARun(boolean notes) {
        hasNotes = notes;
        Instance late = paused(HOUR);
        Disposable punctual = new Instance().start(HOUR);
        advanceToMinute(70);
        punctual.dispose();
        late.threads.resume();
        advanceToMinute(130);

        assertThat(runs).containsExactly(60L, 120L);
    }

    @Test
    void aLateRunDoesNotBlockTheNextPeriod() {
        Instance late = paused(HOUR);
        time.advanceTimeBy(HOUR.multipliedBy(2).minusSeconds(5));
        late.threads.resume();
        advanceToMinute(130);

        assertThat(runs).containsExactly(119L, 120L);
    }

    @Test
    void aSkippedTriggerDoesNotBlockTheNextPeriod() {
        request = request.holdAtLeast(Duration.ofSeconds(30));
        Instance late = paused(HOUR);
        new Instance().start(HOUR);
        time.advanceTimeBy(HOUR.multipliedBy(2).minusSeconds(5));
        late.threads.resume();
        advanceToMinute(130);

        assertThat(runs).containsExactly(60L, 120L);
        assertThat(new Instance().job().lastRun().map(JobRun::started).block(Duration.ZERO))
                .isEqualTo("1970-01-01T02:00:00Z");
    }

    @Test
    void keepsOutAnInstanceThatReadsNoRecordForTheDefaultHold() {
        Instance instance = new Instance();
        instance.start(HOUR);
        time.advanceTimeBy(HOUR.plusSeconds(29));
        instance.job().skipIfHeld(lease -> instance.run()).subscribe();

        assertThat(runs).hasSize(1);
    }

    @Test
    void remembersAYearlyJobWithTheLongestNameAfterAnUnscheduledRun() {
        request = LockRequest.of("x".repeat(512));
        Duration year = Duration.ofDays(365);
        Instance late = paused(year);
        new Instance().start(year);
        time.advanceTimeBy(year.plusDays(1));
        new Instance().job().skipIfHeld(lease -> Mono.empty()).subscribe();
        time.advanceTimeBy(Duration.ofDays(360));
        late.threads.resume();

        assertThat(runs).containsExactly(year.toMinutes());
    }

    @Test
    @DisplayName("I11: a run does not start unless its record is read and written")
    void doesNotRunWithoutItsRecord() {
        Instance instance = new Instance();
        instance.start(HOUR);
        instance.reads = read -> Mono.error(new IllegalStateException("as planned"));
        advanceToMinute(62);
        instance.reads = UnaryOperator.identity();
        instance.writes = write -> write.then(Mono.never());
        advanceToMinute(122);
        instance.writes = write -> Mono.just(false);
        advanceToMinute(182);
        instance.writes = UnaryOperator.identity();
        advanceToMinute(241);

        assertThat(runs).containsExactly(240L);
    }

    @Test
    @DisplayName("I11: a holder whose record arrives after its lease has expired does not run")
    void doesNotRunAfterADelayedRecord() {
        Instance slow = new Instance();
        slow.writes =
                write -> write.delaySubscription(Duration.ofMinutes(5), time).doFirst(slow.threads::pause);
        slow.start(HOUR);
        Instance successor = paused(HOUR);
        advanceToMinute(62);
        successor.threads.resume();
        advanceToMinute(80);

        assertThat(runs).containsExactly(62L);
    }

    @Test
    @DisplayName("I11: catch-up is optional, runs once for all missed periods, and never before the first period")
    void catchesUpOnce() {
        advanceToMinute(10);
        Disposable first = new Instance().startWithCatchUp(HOUR);
        advanceToMinute(70);
        first.dispose();
        advanceToMinute(310);
        new Instance().start(HOUR);
        advanceToMinute(320);
        new Instance().startWithCatchUp(HOUR);
        advanceToMinute(330);
        new Instance().startWithCatchUp(HOUR);
        advanceToMinute(370);

        assertThat(runs).containsExactly(60L, 320L, 360L);
    }

    @Test
    void catchUpNeedsNotes() {
        hasNotes = false;
        assertThatThrownBy(() -> new Instance().startWithCatchUp(HOUR)).hasMessageContaining("store with notes");
    }

    @Test
    @DisplayName("I11: a year with three instances, pauses, clock skew and restarts runs each period once")
    void runsEachPeriodOfAYearOnce() {
        Duration interval = Duration.ofHours(6);
        Random random = new Random(1);
        advanceToMinute(30);
        List<Instance> instances = List.of(new Instance(), new Instance(), new Instance());
        instances.get(0).threads.skew(Duration.ofMinutes(-2));
        instances.get(2).threads.skew(Duration.ofMinutes(3));
        Disposable[] schedules =
                instances.stream().map(each -> each.start(interval)).toArray(Disposable[]::new);
        while (time.now(TimeUnit.DAYS) < 366) {
            int chosen = random.nextInt(3);
            Instance instance = instances.get(chosen);
            Duration outage = Duration.ofSeconds(random.nextInt(50_000));
            if (random.nextInt(4) == 0) {
                schedules[chosen].dispose();
                time.advanceTimeBy(outage);
                schedules[chosen] = instance.startWithCatchUp(interval);
            } else {
                instance.threads.pause();
                time.advanceTimeBy(outage);
                instance.threads.resume();
            }
        }

        assertThat(runs.stream().map(minute -> minute / interval.toMinutes()).toList())
                .hasSizeGreaterThanOrEqualTo(4 * 365)
                .isEqualTo(LongStream.rangeClosed(1, runs.size()).boxed().toList());
    }

    private static <T> Mono<T> failure(Kind kind) {
        return Mono.error(new LockBackendException("report", kind, "as planned", null));
    }

    @Test
    @DisplayName("I11: a run on another schedule is no reason to catch up")
    void doesNotCatchUpAfterAChangeOfTheSchedule() {
        Disposable before = new Instance().start(Duration.ofMinutes(50));
        advanceToMinute(70);
        before.dispose();
        new Instance().startWithCatchUp(HOUR);
        advanceToMinute(130);

        assertThat(runs).containsExactly(50L, 120L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("I11: without the table or a privilege for notes, no run starts")
    void startsNoRunIfNotesAreDenied(boolean mayRead) {
        Instance instance = new Instance();
        instance.reads = read -> mayRead ? read : failure(Kind.PERMANENT);
        instance.writes = write -> failure(Kind.PERMANENT);
        instance.start(HOUR);
        advanceToMinute(70);
        assertThat(runs).isEmpty();

        instance.reads = read -> read;
        instance.writes = write -> write;
        advanceToMinute(130);

        assertThat(runs).containsExactly(120L);
    }

    @Test
    @DisplayName("I11: a delayed record does not win back a period that another instance has run")
    void doesNotResumeAPeriodThatAnotherInstanceHasRun() {
        Instance slow = new Instance();
        List<Mono<Boolean>> delayed = new ArrayList<>();
        slow.writes = write -> {
            delayed.add(write);
            slow.threads.pause();
            return Mono.never();
        };
        slow.start(HOUR);
        Instance successor = paused(HOUR);
        time.advanceTimeBy(HOUR.plusSeconds(35));
        successor.threads.resume();
        assertThat(delayed.get(0).block(Duration.ZERO)).isTrue();
        slow.writes = UnaryOperator.identity();
        slow.threads.resume();
        advanceToMinute(70);

        assertThat(runs).containsExactly(60L);
    }
}
