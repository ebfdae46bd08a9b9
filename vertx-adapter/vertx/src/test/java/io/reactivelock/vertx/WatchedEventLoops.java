package io.reactivelock.vertx;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.impl.VertxThread;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.threadchecker.BlockedThreadEvent;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import reactor.blockhound.BlockHound;

/** Event loops that fail a blocking call and record a long computation. BlockHound needs a separate JVM. */
public final class WatchedEventLoops {
    private static final long LIMIT_MILLIS = 100;

    private final Queue<String> blocked = new ConcurrentLinkedQueue<>();
    private final Map<List<?>, Long> processorTimeOfTasks = new ConcurrentHashMap<>();
    private final Vertx vertx = Vertx.vertx(new VertxOptions()
            .setEventLoopPoolSize(2)
            .setPreferNativeTransport(true)
            .setMaxEventLoopExecuteTime(LIMIT_MILLIS)
            .setMaxEventLoopExecuteTimeUnit(TimeUnit.MILLISECONDS)
            .setBlockedThreadCheckInterval(5));

    /** Installs BlockHound. Call this before any watched thread starts. */
    public static void install() {
        BlockHound.builder()
                .loadIntegrations()
                .nonBlockingThreadPredicate(
                        others -> others.or(thread -> thread.getName().startsWith("vert.x-eventloop")))
                .install();
    }

    public Vertx vertx() {
        return vertx;
    }

    /** Returns the project's stack frames in which an event loop computed for too long. */
    public Queue<String> blocked() {
        return blocked;
    }

    /** Makes a call on an event loop, and waits for its result. */
    public <T> T call(Supplier<Future<T>> call) {
        ((VertxInternal) vertx).blockedThreadChecker().setThreadBlockedHandler(this::note);
        Promise<T> result = Promise.promise();
        vertx.runOnContext(nothing -> {
            try {
                call.get().onComplete(result);
            } catch (Throwable e) {
                result.fail(e);
            }
        });
        return result.future().await();
    }

    /** Counts processor time, because a busy machine stops a loop anywhere. BlockHound finds the calls that wait. */
    private void note(BlockedThreadEvent event) {
        long start = ((VertxThread) event.thread()).startTime();
        long used = ManagementFactory.getThreadMXBean()
                .getThreadCpuTime(event.thread().threadId());
        long usedAtFirst = processorTimeOfTasks.computeIfAbsent(List.of(event.thread(), start), task -> used);
        if (start == 0 || used - usedAtFirst < TimeUnit.MILLISECONDS.toNanos(LIMIT_MILLIS)) {
            return;
        }
        Stream.of(event.thread().getStackTrace())
                .map(StackTraceElement::toString)
                .filter(frame -> frame.contains("io.reactivelock"))
                .findFirst()
                .ifPresent(blocked::add);
    }
}
