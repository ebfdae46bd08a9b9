package io.reactivelock.spring.locked;

import org.springframework.context.SmartLifecycle;

/**
 * Lets an idle leader hand over early in the shutdown, before the web server drains. Listeners for {@code
 * ContextClosedEvent} and lifecycle beans of the default phase run first, so they can still call the leader's methods.
 */
final class LeaderHandover implements SmartLifecycle {
    private final LeaderTerms terms;
    private volatile boolean isRunning;

    LeaderHandover(LeaderTerms terms) {
        this.terms = terms;
    }

    @Override
    public void start() {
        isRunning = true;
    }

    @Override
    public void stop() {
        isRunning = false;
        terms.withdrawIfClosing();
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return DEFAULT_PHASE - 1;
    }
}
