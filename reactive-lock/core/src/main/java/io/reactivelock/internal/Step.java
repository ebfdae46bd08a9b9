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

    private @Nullable Runnable dispatches;
    private @Nullable Runnable sends;
    private @Nullable Runnable signals;

    void begin(LeaseClock.Timestamp time) {
        now = time.nanos();
        wallAhead = time.wallAhead();
    }

    /** Adds a call to the backend, or other bookkeeping. Sends precede signals, because subscribers can block. */
    void send(Runnable effect) {
        sends = append(sends, effect);
    }

    /** Adds a call to a subscriber. */
    void signal(Runnable effect) {
        signals = append(signals, effect);
    }

    /** Adds a call to a subscriber as its own task, which is submitted before all other effects. */
    void signalOn(SignalThreads threads, Runnable effect) {
        dispatches = append(dispatches, () -> threads.run(effect));
    }

    /** Ends the step, and returns its effects or null. If threads are given, the sends and signals move there. */
    @Nullable
    Runnable end(@Nullable SignalThreads threads) {
        Runnable inOrder = signals == null ? sends : append(sends, signals);
        Runnable rest = inOrder == null || threads == null ? inOrder : () -> threads.run(inOrder);
        Runnable effects = rest == null ? dispatches : append(dispatches, rest);
        dispatches = null;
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
