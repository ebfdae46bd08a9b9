package io.reactivelock.shared.internal.tokens;

import io.reactivelock.FencingToken;
import io.reactivelock.Lease;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Releases the locks of one call together. Such a call nests one {@code withLock} for each lock. Each would begin its
 * release only after the reply to the previous one, so a silent store would delay the result until the outer leases
 * expire. Each {@code withLock} still awaits its own release, and logs a failure. Thread-safe. (C6, I5)
 *
 * <p>An instance stands for one lock and those around it. It excludes the inner ones, because their work may still be
 * waiting for its cancellation. (B7)
 */
public final class JointRelease {
    /** The value outside the first lock. */
    public static final JointRelease NONE = new JointRelease(null, () -> {});

    private final @Nullable JointRelease outer;
    private final Runnable release;
    private volatile boolean hasStarted;

    private JointRelease(@Nullable JointRelease outer, Runnable release) {
        this.outer = outer;
        this.release = release;
    }

    /**
     * Adds the next inner lock. A nested call is left out, because its release does not wait for the store.
     *
     * @param release starts the release without waiting for it, and ignores its result
     */
    public JointRelease with(FencingToken token, Runnable release) {
        return KnownTurns.isNestedCall(token) ? this : new JointRelease(this, release);
    }

    public JointRelease with(Lease lease) {
        return with(lease.token(), () -> startRelease(lease.release()));
    }

    /** Starts the release of a lease whose {@code withLock} will get the same result, and log a failure. */
    public static void startRelease(Mono<Boolean> release) {
        release.onErrorComplete().subscribe();
    }

    /** Starts the releases that have not started yet, from the inside. Call it when the work under this lock has ended. */
    public void start() {
        for (JointRelease lock = this; lock != null && !lock.hasStarted; lock = lock.outer) {
            lock.hasStarted = true;
            lock.release.run();
        }
    }
}
