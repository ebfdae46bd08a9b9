package io.reactivelock.operate.page;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs one {@link Survey} while viewers look at it, and drops it after the last look. Thread-safe. */
final class Audience {
    /** Bridges the gaps between the polls of a browser. */
    static final Duration PATIENCE = Duration.ofSeconds(6);

    private static final Duration BETWEEN_CHECKS = Duration.ofSeconds(1);

    private final List<Source> sources;
    private final Source locks;
    private final Clients clients;
    private @Nullable Survey survey;
    private long lastLook;

    Audience(List<Source> sources, Clients clients) {
        this.sources = sources;
        this.clients = clients;
        locks = sources.get(0);
    }

    Survey look() {
        Survey started;
        synchronized (this) {
            lastLook = locks.now();
            if (survey != null) {
                return survey;
            }
            started = new Survey(sources, clients);
            survey = started;
        }
        started.run()
                .takeUntilOther(locks.delay(BETWEEN_CHECKS).repeat().filter(tick -> isGone()))
                .doFinally(signal -> drop())
                .subscribe();
        return started;
    }

    private synchronized boolean isGone() {
        return locks.now() - lastLook >= PATIENCE.toMillis();
    }

    private synchronized void drop() {
        survey = null;
    }
}
