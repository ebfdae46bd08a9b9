package io.reactivelock.internal;

import org.jspecify.annotations.Nullable;

/**
 * One event of a {@link NamedLock}: its time, and its effects. The lock collects the effects under its monitor. They
 * run afterwards, because they call foreign code: subscribers, drivers and schedulers.
 */
final class Step {
    /** The delay of a timer that is not needed. */
    static final long NEVER = Long.MAX_VALUE;

    /** The monotonic clock. It is read before the monitor is taken, because the scheduler may be the user's code. */
    final long now;

    /** See {@link LeaseClock.Timestamp#wallAhead}. */
    final long wallAhead;

    private @Nullable Runnable background;
    private @Nullable Runnable sends;
    private @Nullable Runnable signals;

    Step(LeaseClock.Timestamp time) {
        now = time.nanos();
        wallAhead = time.wallAhead();
    }

    /** Adds a call to the backend, or other bookkeeping. Sends precede signals, so that no subscriber delays them. */
    void send(Runnable effect) {
        sends = append(sends, effect);
    }

    /** Adds a call to a subscriber. */
    void signal(Runnable effect) {
        signals = append(signals, effect);
    }

    /** Adds a call to a subscriber that must not run on the thread of the event, such as the signal of a loss. */
    void signalInBackground(Runnable effect) {
        background = append(background, effect);
    }

    private static Runnable append(@Nullable Runnable first, Runnable second) {
        if (first == null) {
            return second;
        }
        return () -> {
            runGuarded(first);
            runGuarded(second);
        };
    }

    /** Runs the effects on this thread. The timer is armed first, so that a blocking subscriber delays no renewal. */
    void run(ClientRuntime runtime) {
        runtime.timers.arm();
        startBackground(runtime.signalThreads);
        runInOrder();
    }

    /** Passes the effects to a signal thread, because the timer's thread runs no foreign code. (G6) */
    void runOnSignalThread(SignalThreads threads) {
        startBackground(threads);
        if (sends != null || signals != null) {
            threads.run(this::runInOrder);
        }
    }

    private void startBackground(SignalThreads threads) {
        if (background != null) {
            threads.run(background);
        }
    }

    private void runInOrder() {
        runGuarded(sends);
        runGuarded(signals);
    }

    private static void runGuarded(@Nullable Runnable effect) {
        if (effect != null) {
            ForeignCode.run("A subscriber or a driver threw an exception", effect);
        }
    }
}
