package io.reactivelock.chaos;

import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** All concurrent activities of a worker in one span. */
final class Load {
    static final Duration LEASE_TIME = Duration.ofSeconds(2);
    static final Duration WAIT_TIME = Duration.ofSeconds(3);

    /** How many guarded resources a worker holds, or waits for, at the same time. */
    private static final int GUARDED_AT_ONCE = 4;

    private static final int WRITES_OF_A_HOLD = 5;
    /** How many resources the forms of all workers share. */
    static final int SHARED = 36;

    /** How many of those the holders that call the guard themselves use too. They keep a lock much longer. */
    private static final int BUSY = 12;

    /** One of this many holders pauses for longer than its lease, which is not renewed. */
    private static final int ONE_OVERRUN_OF = 8;

    private static final Duration OVERRUN = Duration.ofMillis(500);

    /** How many calls of the forms a worker makes on the shared resources at the same time. */
    private static final int FORMS_AT_ONCE = 2;

    private static final int TAKEOVERS_AT_ONCE = 2;
    private static final Duration FORMS_POLL_INTERVAL = Duration.ofMillis(100);

    private final SpanRun run;

    Load(SpanRun run) {
        this.run = run;
    }

    static LockRequest request(SpanRun run, String name) {
        return run.tokens().above(request(name));
    }

    static LockRequest request(String name) {
        return LockRequest.of(name).leaseTime(LEASE_TIME).waitTime(WAIT_TIME);
    }

    /** Completes when the run ends and everything in flight has ended. */
    Mono<Void> execute() {
        List<Mono<Void>> all = new ArrayList<>();
        IntStream.range(0, GUARDED_AT_ONCE).forEach(i -> all.add(repeatUntilTheEnd(Mono.defer(this::busyHold))));
        IntStream.range(0, FORMS_AT_ONCE).forEach(i -> all.add(repeatWithForms(this::sharedForm)));
        IntStream.range(0, TAKEOVERS_AT_ONCE).forEach(i -> all.add(repeatWithForms(() -> new Takeover(run).round())));
        all.add(repeatWithForms(this::sharedJob));
        all.add(new FailingJob(run, Job.FAILING).execute());
        all.add(new FailingJob(run, Job.CONTROL).execute());
        for (WriteProtection protection : WriteProtection.values()) {
            all.add(repeatUntilTheEnd(new Control(run, protection).round()));
        }
        all.add(repeatUntilTheEnd(Mono.defer(this::holdWithFallback)));
        all.add(new StaleWrites(run).execute());
        all.add(new Cancels(run).execute());
        all.add(repeatUntilTheEnd(new LossProbe(run).once()));
        return Mono.when(all);
    }

    /** Starts the task at each interval until the run ends, with at most {@code atOnce} running. */
    static Mono<Void> every(SpanRun run, Duration interval, int atOnce, Mono<Void> once) {
        return Flux.interval(interval)
                .onBackpressureDrop()
                .takeWhile(tick -> !run.isEnding())
                .flatMap(tick -> once.onErrorResume(run::failed), atOnce)
                .then();
    }

    private Mono<Void> repeatUntilTheEnd(Mono<Void> once) {
        return once.onErrorResume(run::failed).repeat(() -> !run.isEnding()).then();
    }

    /** Repeats a task that needs the forms, as soon as the worker has started them. */
    private Mono<Void> repeatWithForms(Supplier<Mono<Void>> once) {
        return repeatUntilTheEnd(Mono.defer(() -> run.clients().hasForms()
                ? once.get()
                : Mono.delay(FORMS_POLL_INTERVAL).then()));
    }

    /** Sends late statements on the connection of the guard's work. {@link Control} sends them on another. */
    private Mono<Void> holdWithFallback() {
        String resource = WriteProtection.GUARDED.resource(run.span(), run.nextOp());
        return Table.create(run.clients().database(), resource)
                .then(RecordedHold.during(
                        run,
                        request(run, resource),
                        hold -> hold.advance()
                                .then(hold.read())
                                .flatMap(seq -> hold.writeLate(seq, kept -> {
                                    run.history().count(CountedEvent.LATE_ATTEMPTED);
                                    return kept;
                                }))));
    }

    /** Calls any form on the shared resources. */
    private Mono<Void> sharedForm() {
        List<String> resources = run.random()
                .ints(0, SHARED)
                .distinct()
                .limit(2)
                .mapToObj(number -> WriteProtection.GUARDED.resource(run.span(), number))
                .toList();
        return new FormCall(run, Form.anyGuarded(run.random()), resources, Mono.empty())
                .execute()
                .then();
    }

    /** Keeps calling the job on one of the shared resources, because only a later call repeats a failed run. */
    private Mono<Void> sharedJob() {
        String resource = WriteProtection.GUARDED.resource(run.span(), SHARED - 1);
        FormCall call = new FormCall(run, Form.LOCKED_JOB, List.of(resource), Mono.empty());
        return call.execute().delayElement(Job.INTERVAL).then();
    }

    /** Runs several read-modify-writes under one lease, either at full speed or with a pause after the first read. */
    private Mono<Void> busyHold() {
        String resource =
                WriteProtection.GUARDED.resource(run.span(), run.random().nextInt(BUSY));
        boolean overruns = run.random().nextInt(ONE_OVERRUN_OF) == 0;
        Duration tooLong = run.clients().possible(OVERRUN);
        LockRequest request = request(run, resource);
        return RecordedHold.during(
                run,
                overruns ? request.leaseTime(tooLong).withoutRenewal() : request,
                hold -> hold.advance()
                        .then(hold.read())
                        .delayElement(overruns ? tooLong : Duration.ZERO)
                        .flatMap(hold::write)
                        .thenMany(Flux.range(1, WRITES_OF_A_HOLD - 1))
                        .concatMap(i -> hold.read().flatMap(hold::write))
                        .then());
    }
}
