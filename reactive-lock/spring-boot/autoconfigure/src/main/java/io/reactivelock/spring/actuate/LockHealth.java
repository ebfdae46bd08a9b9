package io.reactivelock.spring.actuate;

import io.reactivelock.LockClient;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spring.internal.LockUse;
import io.reactivelock.spring.internal.pools.PoolReport;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import reactor.core.publisher.Mono;

/** The health check, which pings the backend. It takes no lock, because a held lock says nothing about health. */
record LockHealth(LockActivity activity, ConfigurableListableBeanFactory beans) {
    /** Short, because the caller of the health endpoint waits for the ping. */
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);

    /**
     * @param report converts the ping's failure, if any, and the details
     */
    <T> Mono<T> check(BiFunction<@Nullable Throwable, Map<String, Object>, T> report) {
        // An application that takes no locks is healthy even if the lock store is down.
        Mono<Void> ping = Mono.defer(() -> activity.groups().isEmpty() && !LockUse.ofLocks(beans)
                ? Mono.empty()
                : beans.getBean(LockClient.class).ping(PING_TIMEOUT));
        return ping.materialize().map(end -> report.apply(end.getThrowable(), details()));
    }

    private Map<String, Object> details() {
        Map<String, Object> details = new LinkedHashMap<>();
        // A lazy backend could connect, so it is reported only once the application has used it.
        LockBackend backend = Stream.of(beans.getBeanNamesForType(LockBackend.class, false, false))
                        .allMatch(beans::containsSingleton)
                ? beans.getBeanProvider(LockBackend.class).getIfUnique()
                : null;
        if (backend != null) {
            details.put("backend", AopUtils.getTargetClass(backend).getSimpleName());
            details.put("consistency", backend.consistency());
        }
        details.put("heldLeases", activity.heldCount());
        details.put("waiters", activity.waitingCount());
        beans.getBeanProvider(PoolReport.class).ifAvailable(report -> addUnfenced(report, details));
        return details;
    }

    /**
     * Lists the pools that reject a lock holder's writes. The status stays UP, because a restart would not help, and
     * the application may only read them.
     */
    private static void addUnfenced(PoolReport report, Map<String, Object> details) {
        Map<String, String> pools = new TreeMap<>();
        report.lines().stream()
                .filter(line -> !line.state().isHarmless())
                .forEach(line -> pools.put(line.name(), line.explanation()));

        if (!pools.isEmpty()) {
            details.put("unfencedPools", pools);
        }
    }
}
