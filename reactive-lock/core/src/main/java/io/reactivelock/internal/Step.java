package io.reactivelock.internal;

import org.jspecify.annotations.Nullable;

/**
 * The current event of a {@link NamedLock}: its time, and its effects. Effects call foreign code, such as subscribers
 * and drivers, so the lock collects them under its monitor and runs them afterwards.
 *
 * <p>Each lock reuses one instance, because a lock cycle has five steps. An effect must therefore not use the step.
 */
final class Step {
    /** The delay of a timer that is not needed. */
    static final long NEVER = Long.MAX_VALUE;

    /** The monotonic clock when the event arrived. */
    long now;

    /** See {@link LeaseClock.Timestamp#wallAhead}. */
    long wallAhead;

    private boolean onTimer;
    private @Nullable Runnable sends;
    private @Nullable Runnable signals;

    void begin(LeaseClock.Timestamp time, boolean onTimerThread) {
        now = time.nanos();
        wallAhead = time.wallAhead();
        onTimer = onTimerThread;
    }

    /** Adds a call to the backend, or other bookkeeping. Sends precede signals, so that no subscriber delays them. */
    void send(Runnable effect) {
        sends = append(sends, effect);
    }

    /** Adds a call to a subscriber. */
    void signal(Runnable effect) {
        signals = append(signals, effect);
    }

    /** Adds a call to a subscriber that must run on a signal thread, such as the signal of a loss. */
    void signalOn(SignalThreads threads, Runnable effect) {
        if (onTimer) {
            signal(effect); // all effects of a timer run there
        } else {
            send(() -> threads.run(effect));
        }
    }

    /** Ends the step, and returns its effects in order, or null if it has none. */
    @Nullable
    Runnable end() {
        Runnable effects = signals == null ? sends : append(sends, signals);
        sends = null;
        signals = null;
        return effects;
    }

    private static Runnable append(@Nullable Runnable first, Runnable second) {
        if (first == null) {
            return second;
        }
        return () -> {
            run(first);
            run(second);
        };
    }

    /** Runs an effect. Its exception is logged, so that the following effects still run. (G8) */
    static void run(Runnable effect) {
        ForeignCode.run("A subscriber or a driver threw an exception", effect);
    }
}
