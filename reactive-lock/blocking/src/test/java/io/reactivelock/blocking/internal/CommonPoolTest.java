package io.reactivelock.blocking.internal;

import static io.reactivelock.Waiting.waitUntil;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Starts a JVM, because {@code CompletableFuture} uses the common pool only if that has several threads. */
class CommonPoolTest {
    @Test
    @DisplayName("A waiting thread of the common pool runs no other task, and the control on a future does")
    void runsNoForeignTask() throws Exception {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djava.util.concurrent.ForkJoinPool.common.parallelism=2",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Waits.class.getName())
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(jvm.waitFor(2, MINUTES)).isTrue();
            assertThat(new String(jvm.getInputStream().readAllBytes(), UTF_8))
                    .contains("await: false", "awaitUninterruptibly: false", "future: true");
        } finally {
            jvm.destroyForcibly();
        }
    }

    static final class Waits {
        private Waits() {}

        public static void main(String[] args) throws Exception {
            Semaphore never = new Semaphore(0);
            ForkJoinPool.commonPool().execute(never::acquireUninterruptibly); // leaves one thread, so no task is stolen
            waitUntil(never::hasQueuedThreads);
            report("await", reply -> () -> BlockingCalls.await(Mono.fromFuture(reply)));
            report("awaitUninterruptibly", reply -> () -> BlockingCalls.awaitUninterruptibly(Mono.fromFuture(reply)));
            report("future", reply -> reply::join);
        }

        /** Prints whether a queued task ran inside the wait. */
        private static void report(String name, Function<CompletableFuture<String>, Callable<?>> wait)
                throws Exception {
            CompletableFuture<String> reply = new CompletableFuture<>();
            CompletableFuture<Thread> waiter = new CompletableFuture<>();
            CompletableFuture<Boolean> ranInside = new CompletableFuture<>();
            AtomicBoolean waiting = new AtomicBoolean();
            FutureTask<?> call = new FutureTask<>(() -> {
                Thread own = Thread.currentThread();
                ranInside.completeAsync(() -> Thread.currentThread().equals(own) && waiting.get());
                waiting.set(true);
                waiter.complete(own);
                wait.apply(reply).call();
                return waiting.getAndSet(false);
            });
            // While one thread is blocked, the pool can miss a task that arrives as the other becomes idle.
            waitUntil(() -> ForkJoinPool.commonPool().getActiveThreadCount() == 1);
            ForkJoinPool.commonPool().execute(call);
            Thread thread = waiter.get();
            waitUntil(() -> thread.getState() == Thread.State.WAITING);
            reply.complete("granted");
            call.get();
            System.out.println(name + ": " + ranInside.get());
        }
    }
}
