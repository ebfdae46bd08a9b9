package io.reactivelock.spring.internal.scheduling;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static io.reactivelock.Waiting.waitUntil;
import static io.reactivelock.spring.locked.LockedContexts.withLocks;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClient;
import io.reactivelock.LockClientOptions;
import io.reactivelock.Waiting;
import io.reactivelock.recipes.internal.JobState;
import io.reactivelock.spi.DelegatingLockBackend;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.LockNote;
import io.reactivelock.spi.LockNotes;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockedAutoConfiguration;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.MapPropertySource;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@DisplayName("@Locked(oncePerPeriod = true)")
class OncePerPeriodTest {
    private static final String BERLIN = "Europe/Berlin";
    private static final Instant NEW_YEAR = Instant.parse("2027-01-01T00:00:00Z");

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final Map<String, Object> properties = new HashMap<>(Map.of("cron", "0 0 3 * * *"));
    private final List<AnnotationConfigApplicationContext> instances = new ArrayList<>();
    private final Map<String, List<Instant>> runs = new ConcurrentHashMap<>();
    private LockBackend store = InMemoryLockBackend.create(time);

    /** Records a run of the named job, by the clock of its instance. */
    interface Recorder extends Consumer<String> {}

    abstract static class Job {
        @Autowired
        Recorder recorder;

        Mono<Void> run(String job) {
            return Mono.fromRunnable(() -> recorder.accept(job));
        }
    }

    static class Blocking extends Job {
        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "job", oncePerPeriod = true)
        public void report() {
            recorder.accept("job");
        }
    }

    static class Reactive extends Job {
        @Scheduled(cron = "${cron}", zone = "${zone:UTC}")
        @Locked(name = "job", oncePerPeriod = true)
        public Flux<Void> report() {
            return run("job").flux();
        }
    }

    static class FixedRate extends Job {
        @Scheduled(fixedRate = 10, timeUnit = TimeUnit.MINUTES)
        @Locked(name = "job", oncePerPeriod = true)
        public Mono<Void> report() {
            return run("job");
        }
    }

    static class BlockingFixedRate extends Job {
        @Scheduled(fixedRateString = "${rate:600}", timeUnit = TimeUnit.SECONDS)
        @Locked(name = "job", oncePerPeriod = true)
        public void report() {
            recorder.accept("job");
        }
    }

    static class BlockingCatchUp extends Job {
        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "job", oncePerPeriod = true, catchUp = true)
        public void report() {
            recorder.accept("job");
        }
    }

    static class ReactiveCatchUp extends Job {
        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "job", oncePerPeriod = true, catchUp = true)
        public Mono<Void> report() {
            return run("job");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @ImportAutoConfiguration({PropertyPlaceholderAutoConfiguration.class, LockedAutoConfiguration.class})
    static class Instance {}

    private AnnotationConfigApplicationContext start(Class<?> job, Duration skew, Supplier<Duration> lateness) {
        SimulatedTaskScheduler scheduler = new SimulatedTaskScheduler(time, skew, lateness);
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("job", properties));
        context.registerBean(SimulatedTaskScheduler.class, () -> scheduler);
        context.registerBean(Recorder.class, () -> name -> runs(name).add(scheduler.now()));
        context.registerBean(
                LockClient.class,
                () -> LockClient.create(store, LockClientOptions.defaults().scheduler(scheduler.forLocks())));
        context.register(Instance.class, job);
        instances.add(context);
        context.refresh();
        return context;
    }

    private AnnotationConfigApplicationContext start(Class<?> job) {
        return start(job, Duration.ZERO, () -> Duration.ZERO);
    }

    private List<Instant> runs(String job) {
        return runs.computeIfAbsent(job, name -> new CopyOnWriteArrayList<>());
    }

    private static Instant hour(long hour) {
        return NEW_YEAR.plus(Duration.ofHours(hour));
    }

    private void replaceNotes(@Nullable LockNotes notes) {
        store = new DelegatingLockBackend(store) {
            @Override
            public Optional<LockNotes> notes() {
                return Optional.ofNullable(notes);
            }
        };
    }

    @BeforeEach
    void setClock() {
        time.advanceTimeTo(NEW_YEAR);
    }

    @AfterEach
    void close() {
        instances.forEach(AnnotationConfigApplicationContext::close);
    }

    @ParameterizedTest
    @ValueSource(classes = {Blocking.class, Reactive.class})
    @DisplayName("I11: a late trigger does not repeat a run")
    void aLateTriggerDoesNotRepeatARun(Class<?> job) {
        start(job);
        start(job, Duration.ZERO, () -> Duration.ofHours(20));
        time.advanceTimeTo(hour(48));

        assertThat(runs("job")).containsExactly(hour(3), hour(27));
    }

    @Test
    void anEarlyTriggerWaitsForItsTime() {
        start(Reactive.class, Duration.ZERO, () -> Duration.ofSeconds(-2));
        time.advanceTimeTo(hour(48));

        assertThat(runs("job")).containsExactly(hour(3), hour(27));
    }

    @ParameterizedTest
    @ValueSource(classes = {FixedRate.class, BlockingFixedRate.class})
    void instancesShareTheIntervalsOfAFixedRate(Class<?> job) {
        for (int i = 0; i < 3; i++) {
            time.advanceTimeBy(Duration.ofMinutes(3));
            start(job);
        }
        time.advanceTimeTo(hour(1));

        assertThat(runs("job")).hasSize(6);
    }

    @Test
    void aFixedRateThatJittersAroundTheBoundaryMissesNoPeriod() {
        Random random = new Random(1);
        start(FixedRate.class, Duration.ZERO, () -> Duration.ofMillis(random.nextInt(20) - 10));
        time.advanceTimeTo(hour(10).minusSeconds(1));

        assertThat(runs("job")).hasSize(60);
    }

    @ParameterizedTest
    @CsvSource({"0 0 3 * * *, 1", "0 0 0 29 2 *, 1", "* * * 1 6 *, 1", "-, 2"})
    void aDirectCallCountsAsATriggerUnlessTheScheduleIsDisabled(String cron, int expectedRuns) {
        properties.put("cron", cron);
        Blocking job = start(Blocking.class).getBean(Blocking.class);
        job.report();
        time.advanceTimeTo(hour(2));
        job.report();

        assertThat(runs("job")).hasSize(expectedRuns);
    }

    @ParameterizedTest
    @ValueSource(classes = {BlockingCatchUp.class, ReactiveCatchUp.class})
    void catchesUpAtStartup(Class<?> job) {
        AnnotationConfigApplicationContext first = start(job);
        time.advanceTimeTo(hour(4));
        first.close();
        time.advanceTimeTo(hour(100));
        start(Blocking.class);
        time.advanceTimeTo(hour(101));
        start(job);

        waitUntil(() -> runs("job").size() > 1);
        assertThat(runs("job")).containsExactly(hour(3), hour(101));
    }

    @Test
    void failsIfTheRecordCannotBeWritten() {
        replaceNotes(new LockNotes() {
            @Override
            public Mono<Boolean> write(String name, long token, String text, Duration kept) {
                return Mono.error(new LockBackendException(name, Kind.PERMANENT, "denied", null));
            }

            @Override
            public Mono<LockNote> read(String name) {
                return Mono.empty();
            }
        });

        assertThatThrownBy(start(Blocking.class).getBean(Blocking.class)::report)
                .isInstanceOf(LockBackendException.class);
        assertThatThrownBy(start(Reactive.class).getBean(Reactive.class).report()::blockLast)
                .isInstanceOf(LockBackendException.class);
        assertThat(runs("job")).isEmpty();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void warnsIfAClockThatIsFarAheadSilencesTheJob(CapturedOutput output) {
        AnnotationConfigApplicationContext ahead = start(Reactive.class, Duration.ofDays(365), () -> Duration.ZERO);
        time.advanceTimeTo(hour(4));
        ahead.close();
        start(Reactive.class);
        time.advanceTimeTo(hour(28));

        assertThat(runs("job")).hasSize(1);
        assertThat(output).contains("recorded for 2028-01-01T03:00:00Z, which is in the future");
    }

    static class Unfinished {
        @Scheduled(cron = "${cron}")
        @Locked(name = "throws", oncePerPeriod = true)
        public void blocking() {
            throw new IllegalStateException("no paper");
        }

        @Scheduled(cron = "${cron}")
        @Locked(name = "fails", oncePerPeriod = true)
        public Mono<Void> reactive() {
            return Mono.error(new IllegalStateException("no ink"));
        }

        @Scheduled(cron = "${cron}")
        @Locked(name = "endless", oncePerPeriod = true)
        public Flux<Integer> endless() {
            return Flux.just(1).concatWith(Flux.never());
        }

        @Scheduled(cron = "${cron}")
        @Locked(name = "succeeds", oncePerPeriod = true)
        public Mono<Integer> succeeds() {
            return Mono.just(1);
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void warnsOfARunThatARetryOrACancellationWouldHide(CapturedOutput output) {
        Unfinished job = start(Unfinished.class).getBean(Unfinished.class);

        Mono.fromRunnable(job::blocking).retry(1).block(PATIENCE);
        job.reactive().retry(1).block(PATIENCE);
        job.endless().blockFirst(PATIENCE);
        assertThat(job.succeeds().flux().blockFirst(PATIENCE)).isOne();

        eventually(() -> assertThat(output)
                .contains("Unfinished.blocking failed with java.lang.IllegalStateException: no paper")
                .contains("Unfinished.reactive failed with java.lang.IllegalStateException: no ink")
                .contains("Unfinished.endless was cancelled")
                .doesNotContain("Unfinished.succeeds"));
    }

    /** The first two attempts of each job fail. */
    @Retryable(delay = 1)
    static class Retried extends Job {
        private final AtomicInteger attempts = new AtomicInteger();

        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "blocking", oncePerPeriod = true)
        public void blocking() {
            attempt();
        }

        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "reactive", oncePerPeriod = true)
        public Mono<Void> reactive() {
            return Mono.fromRunnable(this::attempt);
        }

        private void attempt() {
            recorder.accept("job");
            if (attempts.incrementAndGet() < 3) {
                throw new IllegalStateException("the partner is busy");
            }
        }
    }

    @EnableResilientMethods
    @Import(Retried.class)
    static class Retries {}

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @DisplayName("I11: a retry annotation repeats a failed run, but not one that has succeeded")
    void aRetryAnnotationRepeatsAFailedRun(boolean isBlocking) {
        Retried first = start(Retries.class).getBean(Retried.class);
        Retried second = start(Retries.class).getBean(Retried.class);
        Consumer<Retried> trigger =
                isBlocking ? Retried::blocking : job -> job.reactive().block(PATIENCE);

        trigger.accept(first);
        assertThat(runs("job")).hasSize(3);
        trigger.accept(first);
        trigger.accept(second);
        assertThat(runs("job")).hasSize(3);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    @DisplayName("I15: logs each run, and warns of a previous one that never finished")
    void warnsOfAKilledRun(CapturedOutput output) {
        store.notes()
                .orElseThrow()
                .write("job", 1, "UNFINISHED 0 pod-7", Duration.ofDays(30))
                .block(PATIENCE);
        start(Blocking.class);
        time.advanceTimeTo(hour(48));

        assertThat(output)
                .containsOnlyOnce("Job 'job' never finished its previous run")
                .contains("on 'pod-7'", "Job 'job' starts on", "Job 'job' ended after 0ms: SUCCEEDED");
    }

    @ParameterizedTest
    @ValueSource(classes = {Reactive.class, FixedRate.class})
    @ExtendWith(OutputCaptureExtension.class)
    void warnsOnlyIfOneInstanceTriggersTwiceInAPeriod(Class<?> job, CapturedOutput output) {
        String warning = "Job 'job' was triggered more than once";
        start(job);
        AnnotationConfigApplicationContext second = start(job);
        time.advanceTimeTo(hour(4).plusSeconds(60));
        assertThat(output).doesNotContain(warning);

        second.getAutowireCapableBeanFactory().createBean(job);
        time.advanceTimeTo(hour(28));
        assertThat(output).contains(warning);
    }

    static class WithHold extends Job {
        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "job", oncePerPeriod = true, holdAtLeast = "30s")
        public Mono<Void> report() {
            return run("job");
        }
    }

    static class WithHoldOnly extends Job {
        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "job", onBusy = Locked.OnBusy.SKIP, holdAtLeast = "30s")
        public Mono<Void> report() {
            return run("job");
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 5", "true, 25", "true, 40", "false, 5"})
    @DisplayName("I14: a retry does not outlast the minimum hold of an instance that writes no record")
    void retriesSafelyBesideAnOlderInstance(boolean hasOlderInstance, int outageSeconds) {
        if (hasOlderInstance) {
            start(WithHoldOnly.class, Duration.ofSeconds(10), () -> Duration.ZERO);
        }
        FaultyLockBackend network = FaultyLockBackend.around(store, time);
        store = network;
        start(WithHold.class);
        network.always(LockOperation.TRY_ACQUIRE, LockFault.refuse(Kind.TRANSIENT));
        time.advanceTimeTo(hour(3).plusSeconds(outageSeconds));
        network.heal();
        time.advanceTimeTo(hour(4));

        assertThat(runs("job")).hasSize(1);
    }

    static class YearOfJobs extends Job {
        @Scheduled(cron = "0 0 0 * * *", zone = BERLIN)
        @Locked(name = "midnight", oncePerPeriod = true)
        public Mono<Void> midnight() {
            return run("midnight");
        }

        /** This time is missing on one day of the year, and occurs twice on another. */
        @Scheduled(cron = "0 30 2 * * *", zone = BERLIN)
        @Locked(name = "night", oncePerPeriod = true)
        public Mono<Void> night() {
            return run("night");
        }

        @Scheduled(cron = "0 0 * * 3,10 SUN", zone = BERLIN)
        @Locked(name = "hourly", oncePerPeriod = true)
        public Mono<Void> hourly() {
            return run("hourly");
        }

        @Scheduled(cron = "0 0 0 * * *", zone = BERLIN)
        @Locked(name = "control", onBusy = Locked.OnBusy.SKIP, holdAtLeast = "30s")
        public Mono<Void> control() {
            return run("control");
        }
    }

    @Test
    @DisplayName(
            "I11: a year with three instances, late triggers, clock skew, restarts and daylight saving has no duplicate")
    void runsEachPeriodOfAYearOnce() {
        Random random = new Random(1);
        Supplier<Duration> lateness = () -> Duration.ofSeconds(random.nextBoolean() ? 0 : random.nextInt(3_000));
        Queue<AnnotationConfigApplicationContext> running = new ArrayDeque<>();
        for (int day = 0; day < 365; day++) {
            while (running.size() < 3) {
                running.add(start(YearOfJobs.class, Duration.ofSeconds(random.nextInt(240) - 120), lateness));
            }
            if (day % 30 == 29) {
                running.remove().close();
            }
            time.advanceTimeTo(hour(24L * (day + 1)));
        }

        Function<Instant, LocalDate> date = run -> LocalDate.ofInstant(run, ZoneId.of(BERLIN));
        assertThat(runs("midnight")).map(date).doesNotHaveDuplicates().hasSize(365);
        assertThat(runs("night"))
                .map(date)
                .doesNotHaveDuplicates()
                .hasSize(364)
                .doesNotContain(LocalDate.of(2027, 3, 28));
        assertThat(runs("hourly"))
                .map(run -> run.truncatedTo(ChronoUnit.HOURS))
                .doesNotHaveDuplicates()
                .hasSize(7 * 24 + 23 + 25);
        assertThat(runs("control")).hasSizeGreaterThan(2 * 365);
    }

    static class FixedDelay {
        @Scheduled(fixedDelay = 1000)
        @Locked(name = "job", oncePerPeriod = true)
        public void report() {}
    }

    static class Unscheduled {
        @Locked(name = "job", oncePerPeriod = true)
        public void report() {}
    }

    static class CatchUpAlone {
        @Locked(name = "job", catchUp = true)
        public void report() {}
    }

    static class VariableName {
        @Locked(name = "job:#{#root.method.name}", oncePerPeriod = true)
        public void report() {}
    }

    static class Failing {
        @Locked(name = "job", oncePerPeriod = true, onBusy = Locked.OnBusy.FAIL)
        public void report() {}
    }

    static class SharedName extends Blocking {
        @Scheduled(fixedRate = 1000)
        @Locked(name = "job", oncePerPeriod = true)
        public void other() {}
    }

    static class SharedTemplate {
        @Locked(name = "tenant:#{#id}", period = "#{#day}")
        public void bill(String id, LocalDate day) {}

        @Locked(name = "tenant:#{#id}", period = "#{#day}")
        public void remind(String id, LocalDate day) {}
    }

    static class NamedByMethod {
        @Locked(name = "job:#{#root.method.name}:#{#id}", period = "#{#day}")
        public String bill(String id, LocalDate day) {
            return "billed";
        }

        @Locked(name = "job:#{#root.method.name}:#{#id}", period = "#{#day}")
        public String remind(String id, LocalDate day) {
            return "reminded";
        }
    }

    @Test
    void twoJobsCanShareATemplateThatNamesTheirMethods() {
        withLocks().withUserConfiguration(NamedByMethod.class).run(context -> {
            NamedByMethod jobs = context.getBean(NamedByMethod.class);
            LocalDate day = LocalDate.of(2027, 1, 1);

            assertThat(List.of(jobs.bill("a", day), jobs.remind("a", day))).containsExactly("billed", "reminded");
        });
    }

    @Test
    void rejectsAnInvalidJobAtStartup() {
        properties.put("zone", "Berlin");
        Map.of(
                        FixedDelay.class, "needs @Scheduled with cron or fixedRate",
                        Unscheduled.class, "exactly one @Scheduled",
                        CatchUpAlone.class, "catchUp needs oncePerPeriod",
                        VariableName.class, "has no #{...} expression",
                        Failing.class, "contradicts onBusy = FAIL",
                        SharedName.class, "a separate lock name for each job",
                        SharedTemplate.class, "a separate lock name for each job",
                        Reactive.class, "Invalid time zone")
                .forEach((job, rule) -> assertThatThrownBy(() -> start(job)).hasMessageContaining(rule));
        properties.put("cron", "0 0 0 30 2 *");
        assertThatThrownBy(() -> start(Blocking.class)).hasMessageContaining("never fires");
    }

    /** Each job fails as often as the property says. */
    static class Repeated extends Job {
        private final Map<String, Integer> starts = new ConcurrentHashMap<>();

        @Value("${failures}")
        int failures;

        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "blocking", oncePerPeriod = true, attempts = 3)
        public void blocking() {
            attempt("blocking");
        }

        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "reactive", oncePerPeriod = true, attempts = 3)
        public Mono<String> reactive() {
            return Mono.fromSupplier(() -> attempt("reactive"));
        }

        @Locked(name = "bill:#{#tenant}", period = "#{#day}", attempts = 2)
        public String bill(String tenant, LocalDate day) {
            return attempt("bill " + tenant);
        }

        @Locked(name = "mail:#{#tenant}", period = "#{#month}", attempts = 2)
        public Mono<String> mail(String tenant, YearMonth month) {
            return Mono.fromSupplier(() -> attempt("mail " + tenant));
        }

        String attempt(String job) {
            recorder.accept(job);
            if (starts.merge(job, 1, Integer::sum) <= failures) {
                throw new IllegalStateException("the bank is down");
            }
            return "done";
        }
    }

    /** A further attempt reaches Spring's scheduler from another thread, so this lets time pass until it has come. */
    private void advanceUntil(Runnable assertion) {
        Waiting.eventually(() -> {
            time.advanceTimeBy(Duration.ofMillis(200));
            assertion.run();
        });
    }

    private void awaitRuns(String job, int count) {
        time.advanceTimeBy(Duration.ofSeconds(30L << Math.max(0, count - 2)));
        advanceUntil(() -> assertThat(runs(job)).hasSizeGreaterThanOrEqualTo(count));
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "99, 3"})
    @DisplayName("I16: a failed run is repeated until it completes, or has no attempt left")
    void repeatsAFailedRun(int failures, int expected) {
        properties.put("failures", failures);
        start(Repeated.class);
        time.advanceTimeTo(hour(3));
        for (int count = 2; count <= expected; count++) {
            awaitRuns("blocking", count);
            awaitRuns("reactive", count);
        }
        time.advanceTimeTo(hour(20));
        Repeated late = start(Repeated.class).getBean(Repeated.class);
        late.blocking();
        late.reactive().block();

        assertThat(runs("blocking")).hasSize(expected);
        assertThat(runs("reactive")).hasSize(expected);
    }

    @EnableResilientMethods
    static class RetriedAndRepeated extends Job {
        @Retryable(delay = 1, maxRetries = 1)
        @Scheduled(cron = "${cron}", zone = "UTC")
        @Locked(name = "job", oncePerPeriod = true, attempts = 2)
        public void report() {
            recorder.accept("job");
            throw new IllegalStateException("the bank is down");
        }
    }

    @Test
    @DisplayName("I16: a retry annotation repeats each attempt, and the attempts still end")
    void countsTheAttemptsOfARetriedJob() {
        start(RetriedAndRepeated.class);
        time.advanceTimeTo(hour(3));
        assertThat(runs("job")).hasSize(2);
        time.advanceTimeBy(Duration.ofSeconds(30));
        advanceUntil(() -> assertThat(runs("job")).hasSizeGreaterThanOrEqualTo(4));

        assertThat(JobState.read(store.notes().orElseThrow(), "job").block())
                .extracting(JobState::attempt, JobState::nextAttempt)
                .containsExactly(2, null);
    }

    @Test
    @DisplayName("I16: a method with a period runs once for each name, and its next call makes the next attempt")
    void runsOnceForEachNameAndGivenPeriod() {
        properties.put("failures", 1);
        Repeated jobs = start(Repeated.class).getBean(Repeated.class);
        LocalDate day = LocalDate.of(2030, 1, 1);
        Supplier<String> bill = () -> jobs.bill("a", day);
        Supplier<String> mail = () -> jobs.mail("a", YearMonth.from(day)).block();

        for (Supplier<String> call : List.of(bill, mail)) {
            assertThatThrownBy(call::get).hasMessage("the bank is down");
            assertThat(call.get()).isNull();
            time.advanceTimeBy(Duration.ofSeconds(30));
            assertThat(call.get()).isEqualTo("done");
            time.advanceTimeBy(Duration.ofMinutes(10));
            assertThat(call.get()).isNull();
        }
        assertThat(jobs.bill("a", day.plusDays(1))).isEqualTo("done");
        assertThatThrownBy(() -> jobs.bill("b", day)).hasMessage("the bank is down");
    }

    @Test
    @DisplayName("I16: a trigger fails if another application has run its period")
    void failsForTheRecordOfAnotherApplication() {
        properties.put("spring.application.name", "shop");
        start(Blocking.class).getBean(Blocking.class).report();
        properties.put("spring.application.name", "billing");

        assertThatThrownBy(start(Blocking.class).getBean(Blocking.class)::report)
                .hasMessageContainingAll("the application 'shop'", "rename the lock");
    }

    static class AttemptsAlone {
        @Locked(name = "job", attempts = 2)
        public void report() {}
    }

    static class ConstantPeriod {
        @Locked(name = "job", period = "{day}")
        public void report(LocalDate day) {}
    }

    static class LocalTimePeriod {
        @Locked(name = "job", period = "#{#time}")
        public void report(LocalDateTime time) {}
    }

    static class RetriedPeriod {
        @Retryable
        @Locked(name = "job", period = "#{#day}")
        public void report(LocalDate day) {}
    }

    @Test
    void rejectsAttemptsOrAPeriodThatCannotWorkAtStartup() {
        Map.of(
                        AttemptsAlone.class, "add oncePerPeriod = true or period",
                        ConstantPeriod.class, "as in #{#day}",
                        LocalTimePeriod.class, "has the type LocalDateTime",
                        RetriedPeriod.class, "replace that annotation with attempts")
                .forEach((job, fix) -> assertThatThrownBy(() -> start(job)).hasMessageContaining(fix));
    }

    static class OrdersExport extends Blocking {}

    @Import(OrdersExport.class)
    static class InvoicesExport extends Blocking {}

    @Test
    void rejectsTwoBeansThatInheritOneJob() {
        assertThatThrownBy(() -> start(InvoicesExport.class)).hasMessageContaining("a separate lock name for each job");
    }

    @Test
    void needsAStoreWithNotes() {
        replaceNotes(null);
        assertThatThrownBy(() -> start(Blocking.class)).hasMessageContaining("needs a store with notes");
    }
}
