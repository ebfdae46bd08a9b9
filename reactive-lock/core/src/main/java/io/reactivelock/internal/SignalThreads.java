package io.reactivelock.internal;

import io.reactivelock.shared.internal.RepeatedWarning;
import java.util.concurrent.Executor;
import reactor.util.Logger;
import reactor.util.Loggers;

/** The threads that call subscribers and drivers on behalf of the timer, whose own thread must stay free. (G6) */
final class SignalThreads {
    private static final Logger LOG = Loggers.getLogger(SignalThreads.class);

    private final Executor threads;
    private final RepeatedWarning full;

    SignalThreads(Executor threads, LeaseClock clock) {
        this.threads = threads;
        full = new RepeatedWarning(
                LOG, "The signal threads rejected a task; running it on the calling thread", clock::nanos);
    }

    /** Runs the task on a signal thread, or on this thread if they reject it, because no signal may be lost. */
    void run(Runnable signal) {
        Runnable guarded = () -> ForeignCode.run("Could not deliver a signal", signal);
        Throwable refused = ForeignCode.thrownBy(() -> threads.execute(guarded));
        if (refused != null) {
            full.log(refused);
            guarded.run();
        }
    }
}
