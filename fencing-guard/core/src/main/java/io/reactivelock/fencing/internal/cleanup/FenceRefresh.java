package io.reactivelock.fencing.internal.cleanup;

import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardOptions;
import io.reactivelock.shared.internal.tokens.LongLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import reactor.core.publisher.Mono;
import reactor.util.Logger;
import reactor.util.Loggers;

/**
 * Keeps one guard's fences young while their leases are held, so that no cleanup deletes them. A lease is due when it
 * has been held for half the cleanup age, and again after each eighth, so a failed refresh has several retries.
 * Thread-safe. (E19)
 *
 * <p>A guard with a longer age than the default, or with none, still keeps the default, which other guards of its
 * database may use.
 */
public final class FenceRefresh implements LongLeases.Listener {
    private static final Logger LOG = Loggers.getLogger("io.reactivelock.fencing.cleanup");

    private final BiFunction<List<FencingToken>, Duration, Mono<Void>> refresh;
    private final Duration eighth;
    private volatile boolean isStarted;

    // Guarded by this
    private final List<FencingToken> due = new ArrayList<>();
    private boolean isRunning;

    /**
     * Creates the refresh of a guard, which must keep a reference to it.
     *
     * @param refresh resets the age of the fences that have one of the tokens. It may skip those below the given age
     */
    public FenceRefresh(FencingGuardOptions options, BiFunction<List<FencingToken>, Duration, Mono<Void>> refresh) {
        this.refresh = refresh;
        this.eighth = options.cleanupAge()
                .filter(age -> !age.isZero() && age.compareTo(CleanupRules.DEFAULT_AGE) < 0)
                .orElse(CleanupRules.DEFAULT_AGE)
                .dividedBy(8);
    }

    /** Starts to listen for renewals, unless it does already. A guard calls this when it has accepted a token. */
    public void start() {
        if (!isStarted) {
            isStarted = true;
            LongLeases.addListener(this);
        }
    }

    @Override
    public void onRenewed(FencingToken token, long previousNanos, long heldNanos) {
        long eighths = heldNanos / eighth.toNanos();
        if (eighths >= 4 && eighths > previousNanos / eighth.toNanos() && enqueue(token)) {
            refreshDue();
        }
    }

    /** Returns whether the caller must start the refresh. Leases that become due meanwhile share the next one. */
    private synchronized boolean enqueue(FencingToken token) {
        due.add(token);
        boolean wasIdle = !isRunning;
        isRunning = true;
        return wasIdle;
    }

    private synchronized List<FencingToken> takeDue() {
        List<FencingToken> tokens = List.copyOf(due);
        due.clear();
        isRunning = !tokens.isEmpty();
        return tokens;
    }

    private void refreshDue() {
        List<FencingToken> tokens = takeDue();
        if (!tokens.isEmpty()) {
            Mono.defer(() -> refresh.apply(tokens, eighth.multipliedBy(3)))
                    .doFinally(end -> refreshDue())
                    .subscribe(null, e -> LOG.warn("Could not refresh the fence of a held lock; will try again: " + e));
        }
    }
}
