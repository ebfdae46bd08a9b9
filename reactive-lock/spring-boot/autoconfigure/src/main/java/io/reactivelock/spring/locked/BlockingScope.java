package io.reactivelock.spring.locked;

import io.reactivelock.Lease;
import io.reactivelock.LockRequest;
import io.reactivelock.LockTimeoutException;
import io.reactivelock.blocking.BlockingLockClient;
import io.reactivelock.blocking.BlockingLockClient.Work;
import io.reactivelock.blocking.internal.BlockingCalls;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.spring.Locked;
import io.reactivelock.spring.locked.LockScope.GuardedScope;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import reactor.core.publisher.Mono;

/**
 * Strategy for running blocking work under one lock. Loaded only if {@code reactive-lock-blocking} is present.
 *
 * @param guard the name of the guard, empty for all, or null for work that is not fenced
 */
record BlockingScope(
        Supplier<BlockingLockClient> client,
        Locked.OnBusy onBusy,
        @Nullable String guard) {
    /** Name of the client that prepares the thread's transaction and entities for each lock. */
    static final String CLIENT = "reactiveLockBlockingClient";

    /** The locks of the thread's annotations. Other leases of the same name may be permits, or serve several threads. */
    private static final ThreadLocal<@Nullable Held> INNERMOST = new ThreadLocal<>();

    private record Held(
            Lease lease, @Nullable String guard, @Nullable Held outer) {}

    /**
     * @throws IllegalArgumentException if the annotation needs a guard that is missing or ambiguous
     */
    static BlockingScope of(MergedAnnotation<Locked> annotation, BeanFactory beans) {
        BlockingLockClient locks = beans.getBean(CLIENT, BlockingLockClient.class);
        Locked.OnBusy onBusy = annotation.getEnum("onBusy", Locked.OnBusy.class);
        if (annotation.getEnum("fenced", Locked.Fencing.class) == Locked.Fencing.FALSE) {
            return new BlockingScope(locks::unfenced, onBusy, null);
        }
        Mono<FencingGuard> guard = GuardedScope.guard(annotation, beans);
        String name = annotation.getString("guard");
        return new BlockingScope(
                () -> BlockingCalls.awaitUninterruptibly(guard)
                        .map(used -> advancing(name.isEmpty() ? locks : locks.fencedOnlyBy(used), used))
                        .orElse(locks),
                onBusy,
                name);
    }

    /** A guard on JDBC advances on the work's own connection. A second connection could starve the holder. */
    private static BlockingLockClient advancing(BlockingLockClient locks, FencingGuard guard) {
        return guard.fence() instanceof DataSource ? locks : locks.guard(guard);
    }

    /** Returns empty for skipped work. */
    Optional<Object> run(LockRequest request, Work<Optional<Object>, Throwable> work) throws Throwable {
        BlockingCalls.requireBlockingThread("A blocking @Locked method");
        Held outer = INNERMOST.get();
        Held same = outer;
        while (same != null && !same.lease().name().equals(request.name())) {
            same = same.outer();
        }
        if (same != null && (guard == null || guard.equals(same.guard()))) {
            return work.run(same.lease());
        }
        Work<Optional<Object>, Throwable> noted = lease -> {
            INNERMOST.set(new Held(lease, guard, outer));
            try {
                return work.run(lease);
            } finally {
                INNERMOST.set(outer);
            }
        };
        return same == null ? acquired(request, noted) : client.get().withLease(same.lease(), noted);
    }

    private Optional<Object> acquired(LockRequest request, Work<Optional<Object>, Throwable> work) throws Throwable {
        BlockingLockClient locks = client.get();
        if (onBusy == Locked.OnBusy.WAIT) {
            return locks.withLock(request, work);
        }
        Optional<Optional<Object>> result = locks.tryWithLock(request, work);
        if (result.isEmpty() && onBusy == Locked.OnBusy.FAIL) {
            throw new LockTimeoutException(request.name(), Duration.ZERO, null);
        }
        return result.flatMap(value -> value);
    }

    /** Runs a call within a leader's term, or returns empty if the term ends before its fences have advanced. */
    static Optional<Object> during(
            LeaderTerm term, BeanFactory beans, BlockingResult result, ProxyMethodInvocation call) throws Throwable {
        BlockingCalls.requireBlockingThread("A blocking @LeaderOnly method");
        BlockingCalls.awaitUninterruptibly(term.fenced());
        Work<Optional<Object>, Throwable> work = lease -> result.proceed(call);
        return term.lease().isValid()
                ? beans.getBean(CLIENT, BlockingLockClient.class).withLease(term.lease(), work)
                : Optional.empty();
    }
}
