package io.reactivelock.testkit;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** A counter of calls per operation. Callers can wait until a count is reached. */
final class CallCounter {
    private final Map<LockOperation, Long> totals = new ConcurrentHashMap<>();
    private final Map<Count, Sinks.Empty<Void>> awaited = new ConcurrentHashMap<>();

    private record Count(LockOperation operation, long total) {}

    void add(LockOperation operation) {
        Count reached = new Count(operation, totals.merge(operation, 1L, Long::sum));
        Optional.ofNullable(awaited.remove(reached)).ifPresent(Sinks.Empty::tryEmitEmpty);
    }

    long total(LockOperation operation) {
        return totals.getOrDefault(operation, 0L);
    }

    /** Registers the wait before it reads the count, so that it misses no concurrent call. */
    Mono<Void> reaches(LockOperation operation, long total) {
        return Mono.defer(() -> {
            Sinks.Empty<Void> reached = awaited.computeIfAbsent(new Count(operation, total), _ -> Sinks.empty());
            return total(operation) >= total ? Mono.empty() : reached.asMono();
        });
    }
}
