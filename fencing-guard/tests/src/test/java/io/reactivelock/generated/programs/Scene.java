package io.reactivelock.generated.programs;

import static io.reactivelock.generated.Patience.await;

import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/**
 * The signals that order one run. It counts the program's tasks and requests, so that the director can wait until the
 * program has reacted to a moment.
 */
final class Scene implements Executor {
    static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "generated-program");
        thread.setDaemon(true);
        return thread;
    });

    private final Map<Moment, CompletableFuture<Void>> moments =
            Stream.of(Moment.values()).collect(Collectors.toMap(moment -> moment, moment -> new CompletableFuture<>()));
    private int active;
    private CompletableFuture<Void> idle = CompletableFuture.completedFuture(null);

    /** Reaches a moment, and all earlier ones. */
    void reach(Moment moment) {
        EnumSet.range(Moment.WORK_END, moment).forEach(each -> moments.get(each).complete(null));
    }

    boolean hasReached(Moment moment) {
        return moments.get(moment).isDone();
    }

    void at(Moment moment, Runnable action) {
        var _ = moments.get(moment).thenRun(action);
    }

    /** Runs a task of the program on another thread. */
    @Override
    public void execute(Runnable task) {
        execute(THREADS, task);
    }

    void execute(Executor executor, Runnable task) {
        enter();
        executor.execute(() -> {
            try {
                task.run();
            } finally {
                leave();
            }
        });
    }

    /** Counts a request from its subscription until its subscriber has reacted to its end. */
    <T> Mono<T> counted(Mono<T> request) {
        return Mono.defer(() -> {
            enter();
            return request.doFinally(signal -> leave());
        });
    }

    /** Blocks a task until a moment. It does not count as active meanwhile. */
    void hold(Moment moment) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        at(moment, () -> {
            enter();
            released.complete(null);
        });
        leave();
        released.join();
    }

    /** Waits until the program has nothing to do before the next moment. */
    void settle() {
        await("the end of the program's requests", idle());
    }

    private synchronized CompletableFuture<Void> idle() {
        return idle;
    }

    private synchronized void enter() {
        if (active++ == 0) {
            idle = new CompletableFuture<>();
        }
    }

    private synchronized void leave() {
        if (--active == 0) {
            idle.complete(null);
        }
    }
}
