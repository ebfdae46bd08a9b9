package io.reactivelock.chaos;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.StaleTokenException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import reactor.core.publisher.Mono;

/** One lease from grant to release. Records the holder's actions, and how long it believes that it holds the lock. */
final class RecordedHold {
    private final SpanRun run;
    private final Lease lease;
    private final long handedOut = System.nanoTime();
    private volatile long believedUntil = handedOut;

    private RecordedHold(SpanRun run, Lease lease, long asked) {
        this.run = run;
        this.lease = lease;
        run.history().add(new HistoryEntry.Granted(lease.name(), lease.token(), asked, handedOut));
    }

    /** Acquires, works and releases. Completes even if the work fails, because the history has its outcome. */
    static Mono<Void> during(SpanRun run, LockRequest request, Function<RecordedHold, Mono<Void>> work) {
        return Mono.defer(() -> {
            long asked = System.nanoTime();
            return run.clients().locks().acquire(request).flatMap(lease -> {
                RecordedHold hold = new RecordedHold(run, lease, asked);
                return Mono.defer(() -> work.apply(hold))
                        .onErrorResume(run::failed)
                        .then(hold.end());
            });
        });
    }

    String resource() {
        return lease.name();
    }

    FencingToken token() {
        return lease.token();
    }

    /** Notes that the lease is valid. Reads the clock first, so that the belief is never recorded as longer than it was. */
    private void noteValidity() {
        long now = System.nanoTime();
        if (lease.isValid()) {
            believedUntil = now;
        }
    }

    Mono<Void> advance() {
        return Mono.defer(() -> {
                    noteValidity();
                    return run.anyDriver().advance(resource(), token());
                })
                .doOnSuccess(done -> {
                    run.history().count(CountedEvent.ADVANCES);
                    run.tokens().advanced(resource(), token());
                })
                .doOnError(StaleTokenException.class, stale -> run.tokens().refused(resource(), stale.highest()));
    }

    Mono<Long> read() {
        return Mono.defer(() -> {
                    noteValidity();
                    return Table.read(run.clients().database(), resource());
                })
                .doOnNext(seq -> run.history().count(CountedEvent.READS));
    }

    /** Writes through the guard, in one of its two forms. */
    Mono<Void> write(long seqRead) {
        return Mono.defer(() -> {
            noteValidity();
            return new GuardedWrite(run, resource(), token(), seqRead).execute();
        });
    }

    /** Runs a transaction that gives up, and then its late statements. See {@link GuardedWrite#withFallback}. */
    Mono<Void> writeLate(long seqRead, UnaryOperator<Statements> lateConnection) {
        return Mono.defer(() -> {
            noteValidity();
            return new GuardedWrite(run, resource(), token(), seqRead).withFallback(lateConnection);
        });
    }

    private Mono<Void> end() {
        return Mono.defer(() -> {
            noteValidity();
            if (believedUntil != handedOut) {
                run.history().add(new HistoryEntry.Believed(resource(), token(), handedOut, believedUntil));
            }
            return run.release(lease);
        });
    }
}
