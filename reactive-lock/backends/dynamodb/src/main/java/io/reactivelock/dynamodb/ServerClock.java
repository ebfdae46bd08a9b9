package io.reactivelock.dynamodb;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import software.amazon.awssdk.core.SdkResponse;

/** The time of DynamoDB's servers. They cannot date an item, but each reply has a date in whole seconds. */
final class ServerClock {
    /** The monotonic clock may be 2% slower than that of the servers (B16). */
    private static final int DRIFT_PARTS = 50;

    private final Scheduler monotonic;
    private volatile @Nullable Reading last;

    /** @param sentNanos taken before the request, when the server's time was below the end of that second */
    private record Reading(Instant date, long sentNanos) {}

    ServerClock(Scheduler monotonic) {
        this.monotonic = monotonic;
    }

    /** Reads the clock from the reply to a request. */
    <T extends SdkResponse> Mono<T> readFrom(Mono<T> request) {
        return Mono.defer(() -> {
            long sent = monotonic.now(TimeUnit.NANOSECONDS);
            return request.doOnNext(reply -> dateOf(reply).ifPresent(date -> last = new Reading(date, sent)));
        });
    }

    /** Returns a time that the servers have not passed yet, or empty if no reply has had a date. */
    Optional<Instant> latestPossible() {
        return Optional.ofNullable(last).map(reading -> {
            long elapsed = monotonic.now(TimeUnit.NANOSECONDS) - reading.sentNanos;
            return reading.date.plusSeconds(1).plusNanos(elapsed + elapsed / DRIFT_PARTS);
        });
    }

    /** Returns a time that the servers had reached at this reply, or empty if it has no readable date. */
    static Optional<Instant> dateOf(SdkResponse reply) {
        try {
            return Optional.ofNullable(reply.sdkHttpResponse())
                    .flatMap(http -> http.firstMatchingHeader("Date"))
                    .map(date -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from));
        } catch (DateTimeException unreadable) {
            return Optional.empty();
        }
    }
}
