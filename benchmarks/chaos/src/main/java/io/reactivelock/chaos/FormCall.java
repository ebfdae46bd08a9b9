package io.reactivelock.chaos;

import io.reactivelock.fencing.FencingException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** One call of a {@link Form}, whose work reads its resources, pauses, and writes them. Records the outcome. */
final class FormCall {
    private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(3);

    /** Limits a call whose commit or rollback gets no reply. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(12);

    private final SpanRun run;
    private final Form form;
    private final List<String> resources;
    private final List<Long> ops;
    private final Mono<Void> pause;
    private final AtomicBoolean mayCommit = new AtomicBoolean();

    /**
     * @param resources distinct names, of which the form takes as many as it locks
     * @param pause runs between the read and the write
     */
    FormCall(SpanRun run, Form form, List<String> resources, Mono<Void> pause) {
        this.run = run;
        this.form = form;
        this.resources = resources.subList(0, form.locks());
        this.ops = this.resources.stream().map(_ -> form.op(run.nextOp())).toList();
        this.pause = pause;
    }

    /** Emits whether the call was acknowledged. It does not fail, because the history has its outcome. */
    Mono<Boolean> execute() {
        Mono<Long> call = Mono.defer(() -> run.clients().forms().call(form, this));
        Mono<Long> result = form == Form.LOCKED_JOB ? call : call.single(); // only a job may be skipped
        return result.timeout(CALL_TIMEOUT)
                .map(rows -> {
                    ops.forEach(op -> run.history().add(new HistoryEntry.Acknowledged(op, System.nanoTime())));
                    run.history().add(new HistoryEntry.Called(form));
                    return true;
                })
                .switchIfEmpty(Mono.fromRunnable(this::recordRefusal).thenReturn(false))
                .onErrorResume(failure -> {
                    record(failure);
                    return run.failed(failure).thenReturn(false);
                });
    }

    private void record(Throwable failure) {
        if (failure instanceof TimeoutException
                || FencingException.hasUnknownOutcome(failure)
                || (mayCommit.get() && !ChaosFailures.hadNoEffect(failure))) {
            run.history().count(CountedEvent.UNKNOWN);
        } else {
            recordRefusal();
        }
    }

    private void recordRefusal() {
        ops.forEach(op -> run.history().add(new HistoryEntry.Refused(op, System.nanoTime())));
    }

    /** Records that the job's method has been called for a period. */
    void recordRun(Instant period) {
        String name = resources.getFirst();
        run.history().add(new HistoryEntry.JobRan(Job.WRITING, name, period.toEpochMilli(), System.nanoTime()));
    }

    List<String> resources() {
        return resources;
    }

    /** Runs the work, and emits the number of written rows. */
    Mono<Long> work(Statements connection) {
        return readAndPause(connection).flatMap(read -> write(connection, read));
    }

    /** Runs the first half of the work, and emits the sequence number of each resource. */
    Mono<List<Long>> readAndPause(Statements connection) {
        return Flux.fromIterable(resources)
                .concatMap(resource -> connection.number(translate(Table.READ), resource))
                .collectList()
                .timeout(STATEMENT_TIMEOUT)
                .delayUntil(read -> pause);
    }

    /** Runs the second half of the work, and emits the number of written rows. */
    Mono<Long> write(Statements connection, List<Long> read) {
        return Flux.range(0, resources.size())
                .doFirst(() -> mayCommit.set(true))
                .concatMap(i -> connection.execute(
                        translate(Table.WRITE), Table.write(resources.get(i), form, read.get(i), ops.get(i))))
                .reduce(0L, Long::sum)
                .timeout(STATEMENT_TIMEOUT);
    }

    /** Inserts a row that must commit together with the write, or not at all. */
    Mono<Long> step(Statements connection, int step) {
        List<Object> row = List.of(resources.getFirst(), ops.getFirst(), step);
        return connection.execute(translate(Table.ADD_STEP), row).timeout(STATEMENT_TIMEOUT);
    }

    private String translate(String sql) {
        return run.clients().database().sql().translate(sql);
    }
}
