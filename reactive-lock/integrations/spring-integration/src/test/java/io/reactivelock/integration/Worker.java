package io.reactivelock.integration;

import static java.util.concurrent.TimeUnit.MINUTES;

import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;

/** A call on another thread. */
record Worker<T>(Thread thread, FutureTask<T> task) {

    static <T> Worker<T> start(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return new Worker<>(thread, task);
    }

    /** Tries the lock on another thread, and unlocks it again. */
    static boolean canTake(Lock lock) throws Exception {
        return start(() -> {
                    boolean taken = lock.tryLock();
                    if (taken) {
                        lock.unlock();
                    }
                    return taken;
                })
                .result();
    }

    T result() throws Exception {
        return task.get(2, MINUTES);
    }
}
