package io.reactivelock.generated.surroundings;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;

/** The threads of holders. */
final class Threads {
    static final Executor PLATFORM = task -> {
        Thread thread = new Thread(task, "holder");
        thread.setDaemon(true);
        thread.start();
    };

    static final Executor VIRTUAL = Thread::startVirtualThread;

    private Threads() {}

    /** Keeps all other virtual threads of the JVM from running, for a time from now. It uses no processor. */
    static void occupyCarriers(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        int carriers = Integer.getInteger(
                "jdk.virtualThreadScheduler.parallelism", Runtime.getRuntime().availableProcessors());
        for (int i = 0; i < carriers; i++) {
            // The walker calls its function from native code, which pins a virtual thread to its carrier.
            VIRTUAL.execute(() -> StackWalker.getInstance().walk(frames -> {
                while (end - System.nanoTime() > 0) {
                    LockSupport.parkNanos(end - System.nanoTime());
                }
                return true;
            }));
        }
    }
}
