package io.reactivelock.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import reactor.core.publisher.Mono;

/** A task that pauses this process once with SIGSTOP. All threads stop, including the renewal thread. */
final class SelfStop {
    private final Runnable announcement;
    private final AtomicBoolean used = new AtomicBoolean();
    private final CompletableFuture<Process> signal = new CompletableFuture<>();
    private final CountDownLatch resumed = new CountDownLatch(1);

    /**
     * Creates the task.
     *
     * @param announcement runs just before the pause
     */
    SelfStop(Runnable announcement) {
        this.announcement = announcement;
    }

    /** Pauses the process on the first call, and returns whether this call has paused it. */
    boolean pauseOnce() {
        if (!used.compareAndSet(false, true)) {
            return false;
        }
        announcement.run();
        try {
            signal.complete(new ProcessBuilder(
                            "sh", "-c", "kill -STOP " + ProcessHandle.current().pid())
                    .start());
            // The signal takes effect with a delay, so wait for the parent's resume command.
            resumed.await();
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot pause this process", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while paused", e);
        }
    }

    /** Ends the pause, once the signal has been sent and this process runs again. */
    Mono<Void> resumed() {
        return Mono.fromFuture(signal, true)
                .flatMap(sender -> Mono.fromFuture(sender.onExit(), true))
                .doOnNext(sent -> resumed.countDown())
                .then();
    }
}
