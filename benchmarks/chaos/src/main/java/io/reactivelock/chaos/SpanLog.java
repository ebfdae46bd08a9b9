package io.reactivelock.chaos;

import io.reactivelock.chaos.fault.LockLog;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/**
 * The part of the servers' own log that belongs to one span, with time marks. It is empty for servers without a log.
 */
final class SpanLog {
    private static final Duration BETWEEN_MARKS = Duration.ofMillis(10);
    /** A member may be restarting, or an election may be running. */
    private static final Retry RETRY = Retry.fixedDelay(40, Duration.ofMillis(500));

    private final Optional<LockLog> log;
    private volatile long begin;

    SpanLog(Optional<LockLog> log) {
        this.log = log;
    }

    Mono<Void> begin() {
        return Mono.justOrEmpty(log)
                .flatMap(LockLog::mark)
                .retryWhen(RETRY)
                .doOnNext(position -> begin = position)
                .then();
    }

    /** Writes time marks into the log while the work runs. */
    Mono<Void> keepTimeDuring(Mono<Void> work) {
        Mono<Void> marks = Mono.justOrEmpty(log)
                .flatMap(LockLog::mark)
                .onErrorComplete() // the servers accept no writes at the moment
                .delaySubscription(BETWEEN_MARKS)
                .repeat()
                .then();
        return Mono.firstWithSignal(work, marks);
    }

    Mono<Optional<ReplayedLog>> read() {
        return Mono.justOrEmpty(log)
                .flatMap(all -> all.after(begin))
                .map(ReplayedLog::new)
                .singleOptional();
    }
}
