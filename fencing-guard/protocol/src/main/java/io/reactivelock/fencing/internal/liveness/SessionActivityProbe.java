package io.reactivelock.fencing.internal.liveness;

import io.reactivelock.fencing.internal.session.PhysicalConnection;
import io.reactivelock.sql.internal.ConnectionTemplate;
import io.reactivelock.sql.internal.ReplyTimeouts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Queries the server over a second connection to find out whether silent calls are merely slow. If a session is active,
 * its {@code silenceLimit} starts again, and a failed query changes nothing. Each detector has one instance, which
 * opens a connection for each round of queries and releases it afterwards. All detectors of a pool together log in at
 * most once in ten seconds, to spare an overloaded server. {@link DeadConnectionDetector} calls it at each tick.
 * Thread-safe. (G13)
 */
public final class SessionActivityProbe {

    private static final Logger LOG = Loggers.getLogger(SessionActivityProbe.class);

    private static final Duration LOGIN_INTERVAL = Duration.ofSeconds(10);

    /**
     * The time of the last login attempt for each pool. The map is static, because several detectors can share a pool.
     */
    private static final Map<Object, Long> LAST_LOGINS = new WeakHashMap<>();

    private final ProbeSource<?> pool;
    private final SessionInspector inspector;
    private final AtomicBoolean isProbing = new AtomicBoolean();

    public SessionActivityProbe(ProbeSource<?> pool, SessionInspector inspector) {
        this.pool = pool;
        this.inspector = inspector;
    }

    /**
     * Starts a round in the background if a silent connection is due for a probe, and includes the other long silences.
     * It does nothing while a round is running, or if the pool's last login is too recent.
     */
    void probeIfDue(List<Silence> silences) {
        List<Silence> due = silences.stream()
                .filter(one -> one.pendingCalls.connection() != null && !one.pendingCalls.isGivenUp())
                .filter(one -> one.isLong() || one.needsProbe())
                .toList();
        if (isProbing.get() || due.stream().noneMatch(Silence::needsProbe) || !tryReserveLogin()) {
            return;
        }
        isProbing.set(true);
        due.forEach(Silence::markProbed);
        ReplyTimeouts timeout = new ReplyTimeouts(ConnectionTemplate.INTERRUPT_TIMEOUT);
        new ConnectionTemplate<>(
                        Mono.defer(pool::connectOutsidePool).map(session -> new Probe(session, timeout, pool::number)),
                        timeout)
                .withConnection(probe -> Flux.fromIterable(due)
                        .concatMap(silence -> inspect(probe, silence))
                        .then())
                .doFinally(end -> isProbing.set(false))
                .subscribe(null, e -> LOG.debug("Could not ask the server about a silent connection", e));
    }

    private boolean tryReserveLogin() {
        long now = Schedulers.parallel().now(TimeUnit.NANOSECONDS);
        Object key = pool.source();
        synchronized (LAST_LOGINS) {
            Long last = LAST_LOGINS.get(key);
            if (last != null && now - last < LOGIN_INTERVAL.toNanos()) {
                return false;
            }
            LAST_LOGINS.put(key, now);
            return true;
        }
    }

    /** Restarts the silence's limit and emits true if its session is active. It never emits false. */
    private Mono<Boolean> inspect(Probe probe, Silence silence) {
        if (silence.isOver()) {
            return Mono.empty();
        }
        PhysicalConnection silent = Objects.requireNonNull(silence.pendingCalls.connection());
        // The first tick can come right after the call starts, so only length() - 1 seconds have surely passed.
        Mono<Boolean> isActive = inspector.isActive(probe, silent, silence.length() - 1);
        return isActive.filter(Boolean::booleanValue).doOnNext(active -> silence.markActive());
    }
}
