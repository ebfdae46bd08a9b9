package io.reactivelock.operate.page;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs one {@link Overview} while viewers look at it, and drops it after the last look. Thread-safe. */
final class OverviewOnDemand {
    /** Bridges the gaps between the polls of a browser. */
    static final Duration IDLE_TIME = Duration.ofSeconds(6);

    private static final Duration BETWEEN_CHECKS = Duration.ofSeconds(1);

    private final List<LockSource> sources;
    private final LockSource locks;
    private final ClientInfoCache clients;
    private @Nullable Overview running;
    private long lastLook;

    OverviewOnDemand(List<LockSource> sources, ClientInfoCache clients) {
        this.sources = sources;
        this.clients = clients;
        locks = sources.get(0);
    }

    Overview look() {
        Overview started;
        synchronized (this) {
            lastLook = locks.now();
            if (running != null) {
                return running;
            }
            started = new Overview(sources, clients);
            running = started;
        }
        started.run()
                .takeUntilOther(locks.delay(BETWEEN_CHECKS).repeat().filter(tick -> isGone()))
                .doFinally(signal -> drop())
                .subscribe();
        return started;
    }

    private synchronized boolean isGone() {
        return locks.now() - lastLook >= IDLE_TIME.toMillis();
    }

    private synchronized void drop() {
        running = null;
    }
}
