package io.reactivelock.recipes;

import io.reactivelock.CheckReturnValue;
import io.reactivelock.Lease;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.shared.internal.JointRelease;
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
import java.util.stream.Stream;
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
 *         .withLocks(locks, held -> transfer(held.tokens()))
 *         .subscribe();
 * }</pre>
 */
@CheckReturnValue
public final class MultiLock {
    private final List<String> names;
    private final LockRequest terms;

    private MultiLock(List<String> names, LockRequest terms) {
        this.names = names;
        this.terms = terms;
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
                sorted.stream().map(name -> terms.name(name).name()).toList(), terms);
    }

    /**
     * Sets the lease time, wait time and other settings of the locks.
     *
     * @param value the settings for each lock; its wait time covers all locks together, and its name is ignored
     * @return a changed copy
     */
    public MultiLock terms(LockRequest value) {
        return new MultiLock(names, Objects.requireNonNull(value, "value"));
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
        Scheduler clock = locks.options().scheduler().orElseGet(Schedulers::parallel);
        return locks.<T>withLock(
                        terms.name(names.get(0)),
                        lease -> Mono.deferContextual(context -> withNext(
                                locks,
                                List.of(lease),
                                context.get(Deadline.class),
                                new ConcurrentSkipListMap<>(),
                                JointRelease.NONE,
                                work)))
                .contextWrite(context -> context.put(Deadline.class, Deadline.after(terms.waitTime(), clock)));
    }

    private <T> Mono<T> withNext(
            LockClient locks,
            List<Lease> held,
            Deadline deadline,
            NavigableMap<Integer, Subscription> callsByDepth,
            JointRelease outerReleases,
            Function<? super HeldLocks, ? extends Mono<? extends T>> work) {
        JointRelease releases = outerReleases.with(held.getLast());
        if (held.size() == names.size()) {
            return Flux.fromIterable(held)
                    .concatMap(Lease::failIfLost)
                    .then(Mono.<T>defer(() -> work.apply(new HeldLocks(held))))
                    .doOnTerminate(releases::start);
        }
        LockRequest next = terms.name(names.get(held.size())).waitTime(deadline.left());
        return locks.<T>withLock(
                        next, lease -> withNext(locks, with(held, lease), deadline, callsByDepth, releases, work))
                .doOnTerminate(releases::start)
                .doOnSubscribe(call -> callsByDepth.put(held.size(), call))
                .doOnCancel(() -> cancelInnermostFirst(callsByDepth.tailMap(held.size(), false)));
    }

    /** Cancels nested calls in a loop, because one signal that passed through all of them could overflow the stack. */
    private static void cancelInnermostFirst(NavigableMap<Integer, Subscription> calls) {
        for (var call = calls.pollLastEntry(); call != null; call = calls.pollLastEntry()) {
            call.getValue().cancel();
        }
    }

    private static List<Lease> with(List<Lease> held, Lease next) {
        return Stream.concat(held.stream(), Stream.of(next)).toList();
    }

    /** The time by which one subscription must hold all its locks. */
    private record Deadline(Scheduler clock, long nanos) {
        static Deadline after(Duration waitTime, Scheduler clock) {
            return new Deadline(clock, clock.now(TimeUnit.NANOSECONDS) + waitTime.toNanos());
        }

        /** Returns at least 1 ns, because a wait time must be positive. That is enough to take a free lock only. */
        Duration left() {
            return Duration.ofNanos(Math.max(1, nanos - clock.now(TimeUnit.NANOSECONDS)));
        }
    }
}
