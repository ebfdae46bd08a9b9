package io.reactivelock.internal;

import io.reactivelock.LockClient;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.shared.internal.RepeatedWarning;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import reactor.util.Loggers;

/** Logs one timeout for each lock group and minute, because a framework may turn each into a silent 503. Thread-safe. */
final class TimeoutWarnings {
    /** An application can derive its groups from IDs, so further groups share one warning. */
    private static final int MAX_GROUPS = 100;

    private final Map<String, RepeatedWarning> byGroup = new ConcurrentHashMap<>();
    private final LongSupplier nanos;

    TimeoutWarnings(LongSupplier nanos) {
        this.nanos = nanos;
    }

    void log(String group, LockTimeoutException timeout) {
        String key = byGroup.size() < MAX_GROUPS || byGroup.containsKey(group) ? group : "";
        byGroup.computeIfAbsent(
                        key,
                        _ -> new RepeatedWarning(
                                Loggers.getLogger(LockClient.class), "A lock request has timed out", nanos))
                .log(timeout);
    }
}
