package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.reactivelock.Lease;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.LockObserver;
import io.reactivelock.LockObserver.JobOutcome;
import io.reactivelock.LockRequest;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.testkit.InMemoryLockBackend;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.YearMonth;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("I16: attempts, given periods and application names of a LockedJob")
class JobAttemptsTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String RECORD = "reactive-lock:period:report";
    private static final LocalDate DAY = LocalDate.of(2027, 1, 1);
    private static final Mono<String> FAILURE = Mono.error(new IllegalStateException("the bank is down"));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final InMemoryLockBackend server = InMemoryLockBackend.create(time);
    private final LockNotes notes = server.notes().orElseThrow();
    private final List<JobOutcome> outcomes = new ArrayList<>();
    private final List<String> commands = new ArrayList<>();

    /** The seconds at which the work started. */
    private final List<Long> starts = new ArrayList<>();

    /** The work, by the number of its start. */
    private IntFunction<Mono<String>> work = _ -> Mono.just("done");

    private final class Instance implements LockNotes, LockObserver {
        final PausableScheduler threads = new PausableScheduler(time);
        Optional<Kind> fault = Optional.empty();

        LockedJob job() {
            return LockedJob.create(client(), LockRequest.of("report"), "pod");
        }

        LockClient client() {
            LockBackend store = new DelegatingLockBackend(server) {
                @Override
                public Optional<LockNotes> notes() {
                    return Optional.of(Instance.this);
                }
            };
            return LockClient.create(
                    store, LockClientOptions.defaults().scheduler(threads).observer(this));
        }

        Disposable start(int attempts) {
            return schedule(job().attempts(attempts));
        }

        @Override
        public Mono<Boolean> write(String name, long token, String text, Duration kept) {
            return send("write " + name, notes.write(name, token, text, kept));
        }

        @Override
        public Mono<LockNote> read(String name) {
            return send("read " + name, notes.read(name));
        }

        private <T> Mono<T> send(String command, Mono<T> call) {
            commands.add(command);
            return fault.isPresent() ? Mono.error(new LockBackendException("report", fault.get(), "down", null)) : call;
        }

        @Override
        public void acquireStarted(Acquire acquire) {
            commands.add("acquire");
        }

        @Override
        public void jobEnded(ObservedJob job, JobOutcome outcome) {
            outcomes.add(outcome);
        }
    }

    private Disposable schedule(LockedJob job) {
        return job.every(HOUR, this::run).subscribe();
    }

    private Mono<String> run(Lease lease) {
        starts.add(time.now(TimeUnit.SECONDS));
        return work.apply(starts.size());
    }

    private Mono<String> lasting(long seconds) {
        return Mono.delay(Duration.ofSeconds(seconds), time).thenReturn("done");
    }

    private void advanceToSecond(long second) {
        time.advanceTimeTo(Instant.ofEpochSecond(second));
    }

    @Test
    void repeatsAFailedRunWithGrowingDelaysUntilItCompletes() {
        work = start -> start <= 3 ? FAILURE : Mono.just("done");
        new Instance().start(5);
        advanceToSecond(7_100);

        assertThat(starts).containsExactly(3_600L, 3_630L, 3_690L, 3_810L);
        assertThat(outcomes)
                .containsExactly(JobOutcome.RETRYING, JobOutcome.RETRYING, JobOutcome.RETRYING, JobOutcome.SUCCEEDED);
    }

    @Test
    void countsTheAttemptsOfAllInstancesAndStartsAgainInTheNextPeriod() {
        work = _ -> FAILURE;
        new Instance().start(3);
        new Instance().start(3);
        advanceToSecond(7_100);
        assertThat(starts).hasSize(3);
        assertThat(outcomes).containsOnlyOnce(JobOutcome.FAILED);

        advanceToSecond(10_700);
        assertThat(starts).hasSize(6);
    }

    @Test
    void anInstanceThatStartsLaterRepeatsACrashedRun() {
        work = start -> start == 1 ? Mono.never() : Mono.just("done");
        Instance victim = new Instance();
        victim.start(2);
        advanceToSecond(3_605);
        victim.threads.pause();
        advanceToSecond(5_000);
        new Instance().start(2);
        advanceToSecond(7_100);

        assertThat(starts).containsExactly(3_600L, 5_030L);
    }

    @Test
    void neitherRepeatsNorSkipsWhileARunIsInProgress() {
        work = _ -> lasting(600);
        new Instance().start(3);
        new Instance().start(3);
        advanceToSecond(7_100);

        assertThat(starts).containsExactly(3_600L);
        assertThat(outcomes).containsExactly(JobOutcome.SKIPPED, JobOutcome.SUCCEEDED);
    }

    @Test
    void theNextPeriodEndsTheAttempts() {
        work = start -> start == 1 ? lasting(3_700).then(FAILURE) : Mono.just("done");
        new Instance().start(3);
        advanceToSecond(10_700);

        assertThat(starts).containsExactly(3_600L);
        assertThat(outcomes).containsExactly(JobOutcome.FAILED);
    }

    @Test
    void aLateAttemptDoesNotCostTheNextPeriod() {
        work = start -> start == 1 ? Mono.never() : lasting(600);
        Instance victim = new Instance();
        victim.start(3);
        advanceToSecond(3_900);
        victim.threads.pause();
        advanceToSecond(6_880);
        new Instance().start(3);
        advanceToSecond(10_700);

        assertThat(starts).hasSize(3).startsWith(3_600L, 6_910L);
        assertThat(starts.getLast()).isBetween(7_510L, 7_540L);
    }

    @Test
    void anEarlierRepeatDoesNotCatchUpOnAMissedPeriod() {
        work = start -> start == 1 ? FAILURE : Mono.just("done");
        Disposable first = new Instance().start(3);
        advanceToSecond(4_000);
        first.dispose();
        advanceToSecond(8_000);
        new Instance().start(3);
        advanceToSecond(10_700);

        assertThat(starts).containsExactly(3_600L, 3_630L);
    }

    @Test
    void keepsTheLockUntilItHasClosedThePeriod() {
        work = _ -> lasting(87);
        Instance runner = new Instance();
        runner.start(3);
        new Instance().start(3);
        advanceToSecond(3_686);
        runner.fault = Optional.of(Kind.TRANSIENT);
        advanceToSecond(3_692);
        runner.fault = Optional.empty();
        advanceToSecond(7_100);

        assertThat(starts).containsExactly(3_600L);
    }

    @Test
    void aDelayedWriteDoesNotReopenACompletedPeriod() {
        work = _ -> lasting(5);
        new Instance().start(3);
        advanceToSecond(3_601);
        LockNote open = notes.read(RECORD).block();
        advanceToSecond(3_610);
        notes.write(RECORD, open.token(), open.text(), HOUR).block();
        advanceToSecond(7_100);

        assertThat(starts).containsExactly(3_600L);
        assertThat(notes.read(RECORD).block().text()).isNotEqualTo(open.text());
    }

    @Test
    void resumesItsChecksAfterAPermanentFailure() {
        work = start -> start == 1 ? FAILURE : Mono.just("done");
        Instance instance = new Instance();
        instance.start(2);
        advanceToSecond(3_601);
        instance.fault = Optional.of(Kind.PERMANENT);
        advanceToSecond(4_000);
        instance.fault = Optional.empty();
        advanceToSecond(7_100);

        assertThat(starts).containsExactly(3_600L, 4_020L);
    }

    @Test
    void aJobWithoutAttemptsSendsNoFurtherCommand() {
        new Instance().start(1);
        advanceToSecond(7_100);

        assertThat(commands)
                .containsExactlyInAnyOrder(
                        "acquire",
                        "read " + RECORD,
                        "read report",
                        "write " + RECORD,
                        "write report",
                        "write report",
                        "write reactive-lock:success:report");
    }

    @Test
    void rejectsAttemptsWithoutAPeriod() {
        LockedJob job = new Instance().job();

        assertThatIllegalArgumentException().isThrownBy(() -> job.attempts(21));
        assertThatIllegalStateException()
                .isThrownBy(() -> job.attempts(2).skipIfHeld(this::run))
                .withMessageContaining("use oncePer");
    }

    @Nested
    class WithAGivenPeriod {
        private final LockedJob one = new Instance().job().attempts(2);
        private final LockedJob other = new Instance().job().attempts(2);

        private String call(LockedJob job, Temporal period) {
            return job.oncePer(period, JobAttemptsTest.this::run)
                    .defaultIfEmpty("skipped")
                    .onErrorResume(e -> Mono.just(e.getMessage()))
                    .block(Duration.ZERO);
        }

        @Test
        void runsEachPeriodOnceAndNoEarlierOne() {
            assertThat(List.of(
                            call(one, DAY),
                            call(other, DAY),
                            call(other, YearMonth.of(2027, 2)),
                            call(one, DAY.plusDays(1)),
                            call(one, Instant.parse("2027-02-01T00:00:01Z"))))
                    .containsExactly("done", "skipped", "done", "skipped", "done");
        }

        @Test
        void aFinishedPeriodCostsOneReadAndNoLock() {
            call(one, DAY);
            commands.clear();
            call(other, DAY);

            assertThat(commands).containsExactly("read " + RECORD);
        }

        @Test
        void theNextCallAfterTheDelayMakesTheNextAttempt() {
            work = _ -> FAILURE;
            assertThat(call(one, DAY)).isEqualTo("the bank is down");
            assertThat(call(other, DAY)).isEqualTo("skipped");
            advanceToSecond(30);
            assertThat(call(other, DAY)).isEqualTo("the bank is down");
            advanceToSecond(3_000);
            assertThat(call(one, DAY)).isEqualTo("skipped");
        }

        @Test
        void anotherApplicationMissesThePeriodAndLeavesItsAttempts() {
            work = start -> start == 1 ? FAILURE : Mono.just("done");
            call(one.application("shop"), DAY);
            assertThat(call(other.application("store"), DAY)).isEqualTo("skipped");
            advanceToSecond(30);
            assertThat(call(other.application("store"), DAY)).isEqualTo("skipped");
            assertThat(call(one.application("shop"), DAY)).isEqualTo("done");
            assertThat(outcomes)
                    .containsExactly(JobOutcome.RETRYING, JobOutcome.MISSED, JobOutcome.MISSED, JobOutcome.SUCCEEDED);
        }

        @Test
        void aCallerWithAttemptsStaysOpenUntilItsNestedJobIsComplete() {
            LockedJob nightly = LockedJob.create(new Instance().client(), LockRequest.of("nightly"), "pod")
                    .attempts(5);
            Mono<String> call = nightly.oncePer(DAY, _ -> one.oncePer(DAY, JobAttemptsTest.this::run));
            server.steal("report");
            assertThatIllegalStateException().isThrownBy(call::block).withMessageContaining("its call of 'report'");

            server.expire("report");
            advanceToSecond(20);
            work = start -> start == 1 ? FAILURE : Mono.just("done");
            assertThat(call(other, DAY)).isEqualTo("the bank is down");
            advanceToSecond(30);
            assertThatIllegalStateException().isThrownBy(call::block).withMessageContaining("its call of 'report'");

            advanceToSecond(90);
            assertThat(call.block()).isEqualTo("done");
        }

        @Test
        void aCallerThatCatchesAFailureOfItsNestedJobStaysOpen() {
            LockedJob nightly = LockedJob.create(new Instance().client(), LockRequest.of("nightly"), "pod")
                    .attempts(5);
            Mono<String> call = nightly.oncePer(
                    DAY, _ -> one.oncePer(DAY, JobAttemptsTest.this::run).onErrorComplete());
            work = start -> start == 1 ? FAILURE : Mono.just("done");
            assertThatIllegalStateException().isThrownBy(call::block).withMessageContaining("its call of 'report'");

            advanceToSecond(30);
            assertThat(call.block()).isEqualTo("done");
        }

        @Test
        void aCallerStaysOpenIfItsNestedJobCouldNotStart() {
            LockedJob nightly = LockedJob.create(new Instance().client(), LockRequest.of("nightly"), "pod")
                    .attempts(5);
            Instance broken = new Instance();
            broken.fault = Optional.of(Kind.PERMANENT);
            Mono<String> call = nightly.oncePer(
                    DAY,
                    _ -> broken.job().oncePer(DAY, JobAttemptsTest.this::run).onErrorComplete());

            assertThatIllegalStateException().isThrownBy(call::block).withMessageContaining("its call of 'report'");
        }

        @Test
        void aCallerCompletesIfItHasRepeatedItsFailedNestedJob() {
            LockedJob nightly = LockedJob.create(new Instance().client(), LockRequest.of("nightly"), "pod")
                    .attempts(5);
            Mono<String> nested = one.oncePer(DAY, JobAttemptsTest.this::run);
            work = start -> start == 1 ? FAILURE : Mono.just("done");

            var result = nightly.oncePer(
                            DAY, _ -> nested.onErrorResume(_ -> lasting(30).then(nested)))
                    .toFuture();
            advanceToSecond(30);

            assertThat(result).isCompletedWithValue("done");
        }

        @Test
        void anOpenPeriodCountsAsFailedWhenTheNextOneStarts() {
            work = start -> start == 1 ? FAILURE : Mono.just("done");
            call(one, DAY);
            call(other, DAY.plusDays(1));
            call(one, DAY.plusDays(2));

            assertThat(outcomes)
                    .containsExactly(
                            JobOutcome.RETRYING, JobOutcome.FAILED, JobOutcome.SUCCEEDED, JobOutcome.SUCCEEDED);
        }

        @Test
        void aCallerCompletesIfItsNestedJobHasCompletedBefore() {
            LockedJob nightly = LockedJob.create(new Instance().client(), LockRequest.of("nightly"), "pod")
                    .attempts(5);
            call(other, DAY);

            assertThat(nightly.oncePer(DAY, _ -> one.oncePer(DAY, JobAttemptsTest.this::run))
                            .block())
                    .isNull();
            assertThat(outcomes).containsExactly(JobOutcome.SUCCEEDED, JobOutcome.SKIPPED, JobOutcome.SUCCEEDED);
        }

        @Test
        void rejectsAValueThatIsNoPeriod() {
            for (Temporal wrong : List.<Temporal>of(LocalDateTime.of(2027, 1, 1, 3, 0), Instant.MAX, Instant.EPOCH)) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> call(one, wrong))
                        .withMessageStartingWith("period must");
            }
        }
    }

    @Nested
    class WithAnApplicationName {
        @Test
        void aTriggerThatAnotherApplicationHasBeatenIsMissed() {
            schedule(new Instance().job().application("shop"));
            schedule(new Instance().job().application("billing"));
            Instance late = new Instance();
            schedule(late.job().application("billing"));
            late.threads.pause();
            advanceToSecond(4_000);
            late.threads.resume();
            advanceToSecond(4_001);

            assertThat(outcomes).containsExactly(JobOutcome.SUCCEEDED, JobOutcome.MISSED, JobOutcome.MISSED);
        }

        @Test
        void anotherApplicationDoesNotTakeTheNextAttempt() {
            work = _ -> FAILURE;
            Disposable shop = schedule(new Instance().job().application("shop").attempts(3));
            advanceToSecond(3_601);
            shop.dispose();
            schedule(new Instance().job().application("crm").attempts(3));
            advanceToSecond(7_100);

            assertThat(starts).containsExactly(3_600L);
        }

        @Test
        void theNextTriggerReportsAHolderThatHadNotYetRecordedThePeriod() {
            schedule(new Instance().job().application("billing"));
            advanceToSecond(3_599);
            server.steal("report");
            advanceToSecond(3_601);
            notes.write(RECORD, 3_600_000, "1970-01-01T01:00:00Z holder 1 - 1 shop", HOUR)
                    .block();
            advanceToSecond(7_201);

            assertThat(outcomes).startsWith(JobOutcome.SKIPPED, JobOutcome.MISSED);
        }

        @Test
        void aRenamedOrUnnamedApplicationLosesNoRunAndReportsNothing() {
            long hours = 0;
            for (String name : List.of("shop", "the store", "", "shop")) {
                List<Disposable> schedules = List.of(
                        schedule(new Instance().job().application(name)),
                        schedule(new Instance().job().application(name)));
                advanceToSecond(++hours * 3_600 + 100);
                schedules.forEach(Disposable::dispose);
            }

            assertThat(starts).containsExactly(3_600L, 7_200L, 10_800L, 14_400L);
            assertThat(outcomes).containsOnly(JobOutcome.SUCCEEDED, JobOutcome.SKIPPED);
        }
    }
}
