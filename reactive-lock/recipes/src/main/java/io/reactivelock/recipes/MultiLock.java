package io.reactivelock.recipes;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.fencing.FencingGuard;
import io.reactivelock.fencing.internal.locking.GuardedLocking;
import io.reactivelock.fencing.internal.locking.LockFence;
import io.reactivelock.shared.internal.Texts;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A set of locks that are acquired together: all or none. They are always acquired in name order, so overlapping sets
 * cannot deadlock. Immutable.
 *
 * <pre>{@code
 * MultiLock.of("account:1", "account:2")
 *         .guard(guard)
 *         .withLocks(locks, held -> transfer())
 *         .subscribe();
 * }</pre>
 */
@CheckReturnValue
public final class MultiLock {
    private final List<String> names;
    private final LockRequest terms;
    private final @Nullable FencingGuard guard;

    private MultiLock(List<String> names, LockRequest terms, @Nullable FencingGuard guard) {
        this.names = names;
        this.terms = terms;
        this.guard = guard;
    }

    /**
     * Creates a multi-lock for the given names.
     *
     * @param names one or more distinct lock names, in any order
     * @return the multi-lock, with the defaults of {@link LockRequest#of}
     * @throws IllegalArgumentException if there is no name, or a name is repeated or invalid
     */
    public static MultiLock of(String... names) {
        return of(List.of(names));
    }

    /**
     * Creates a multi-lock for the given names.
     *
     * @param names one or more distinct lock names, in any order
     * @return the multi-lock, with the defaults of {@link LockRequest#of}
     * @throws IllegalArgumentException if there is no name, or a name is repeated or invalid
     */
    public static MultiLock of(Collection<String> names) {
        List<String> sorted = List.copyOf(new TreeSet<>(names));
        if (sorted.isEmpty()) {
            throw new IllegalArgumentException("names must contain one or more lock names, but was empty");
        }
        if (sorted.size() < names.size()) {
            throw new IllegalArgumentException("names must be distinct, but were " + Texts.excerpt(names.toString()));
        }
        LockRequest terms = LockRequest.of(sorted.get(0));
        return new MultiLock(
                sorted.stream().map(name -> terms.name(name).name()).toList(), terms, null);
    }

    /**
     * Sets the lease time, wait time and other settings of the locks.
     *
     * @param value the settings for each lock; its wait time covers all locks together, and its name is ignored
     * @return a changed copy
     */
    public MultiLock terms(LockRequest value) {
        return new MultiLock(names, Objects.requireNonNull(value, "value"), guard);
    }

    /**
     * Advances the fences of all locks together before the work starts, as {@link FencingGuard#withLock} does for one.
     * If a fence rejects its token, all locks are released and acquired again, with the full wait time. Any other
     * failure of the advance fails the call before its work.
     *
     * @param value the guard of the storage that the work writes to
     * @return a changed copy
     */
    public MultiLock guard(FencingGuard value) {
        return new MultiLock(names, terms, Objects.requireNonNull(value, "guard"));
    }

    /**
     * Runs the work while holding all locks.
     *
     * <p>On subscription, acquires the locks one by one. Then calls the function and subscribes to its result, with
     * each lease in the Reactor Context. Acquired locks are always released, including after a timeout, an error or a
     * cancellation. If any lease is lost, the work is cancelled and the result fails with that lease's
     * {@link io.reactivelock.LeaseLostException}. Otherwise values, errors and threads are as for
     * {@link LockClient#withLock}.
     *
     * @param locks the lock client
     * @param work the work to run while all locks are held
     * @param <T> type of the value
     * @return the work's value
     */
    public <T> Mono<T> withLocks(LockClient locks, Function<? super HeldLocks, ? extends Mono<? extends T>> work) {
        Objects.requireNonNull(work, "work");
        Objects.requireNonNull(locks.acquire(terms.name(names.getFirst()))); // rejects unsupported settings now
        return Mono.defer(() -> GuardedLocking.<T>advancingFirst(
                        new Call<T>(locks).steps(), held -> work.apply(new HeldLocks(List.copyOf(held))))
                .singleOrEmpty());
    }

    /** The nested {@code withLock} calls of one subscription, which share one wait time. */
    private final class Call<T> {
        private final LockClient locks;
        private final Scheduler clock;
        private final NavigableMap<Integer, Subscription> callsByDepth = new ConcurrentSkipListMap<>();
        private volatile long deadlineNanos;

        Call(LockClient locks) {
            this.locks = locks;
            this.clock = locks.options().scheduler().orElseGet(Schedulers::parallel);
        }

        List<GuardedLocking.Step<T>> steps() {
            LockFence fence = guard == null ? null : LockFence.of(guard);
            return IntStream.range(0, names.size())
                    .mapToObj(depth -> new GuardedLocking.Step<T>(
                            terms.name(names.get(depth)), (request, inner) -> withLock(depth, request, inner), fence))
                    .toList();
        }

        private Mono<T> withLock(int depth, LockRequest request, Function<Lease, Flux<T>> inner) {
            if (depth == 0) {
                deadlineNanos =
                        clock.now(TimeUnit.NANOSECONDS) + request.waitTime().toNanos();
            }
            return locks.<T>withLock(
                            depth == 0 ? request : request.waitTime(timeLeft()),
                            lease -> inner.apply(lease).singleOrEmpty())
                    .doOnSubscribe(call -> callsByDepth.put(depth, call))
                    .doOnCancel(() -> cancelCallsInside(depth));
        }

        /** Cancels in a loop, innermost first, because one signal through all calls could overflow the stack. */
        private void cancelCallsInside(int depth) {
            NavigableMap<Integer, Subscription> calls = callsByDepth.tailMap(depth, false);
            for (var call = calls.pollLastEntry(); call != null; call = calls.pollLastEntry()) {
                call.getValue().cancel();
            }
        }

        /** Returns at least 1 ns, because a wait time must be positive. That is enough to take a free lock only. */
        private Duration timeLeft() {
            return Duration.ofNanos(Math.max(1, deadlineNanos - clock.now(TimeUnit.NANOSECONDS)));
        }
    }
}
