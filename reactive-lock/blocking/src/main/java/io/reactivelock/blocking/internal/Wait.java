package io.reactivelock.blocking.internal;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The deadline and interrupt policy that all steps of one blocking call share. */
public record Wait(long deadline, boolean interruptible) {
    /** A century, which leaves room for arithmetic in nanoseconds. */
    public static final Duration ENDLESS = Duration.ofDays(36_500);

    public static Wait of(Duration time, boolean interruptible) {
        long nanos = Math.min(Math.max(0, TimeUnit.NANOSECONDS.convert(time)), ENDLESS.toNanos());
        return new Wait(nanos() + nanos, interruptible);
    }

    /** A step that waits. */
    @FunctionalInterface
    public interface Call {
        boolean within(Wait wait) throws InterruptedException;
    }

    /** Runs a call that keeps waiting after an interrupt, and preserves the interrupt status. */
    public static boolean uninterruptibly(Duration time, Call call) {
        try {
            return call.within(of(time, false));
        } catch (InterruptedException e) {
            throw new AssertionError("a wait that ignores interrupts was interrupted", e);
        }
    }

    /** Reads the monotonic clock. */
    public static long nanos() {
        return Schedulers.immediate().now(TimeUnit.NANOSECONDS);
    }

    public Duration remaining() {
        return Duration.ofNanos(Math.max(0, deadline - nanos()));
    }

    public boolean isOver() {
        return remaining().isZero();
    }

    /** Acquires a permit. An uninterruptible wait is either zero or unlimited, as in {@link Lock}. */
    public boolean enter(Semaphore gate) throws InterruptedException {
        if (interruptible) {
            return gate.tryAcquire(remaining().toNanos(), TimeUnit.NANOSECONDS);
        }
        if (isOver()) {
            return gate.tryAcquire();
        }
        gate.acquireUninterruptibly();
        return true;
    }

    public <T> Optional<T> await(Mono<T> call) throws InterruptedException {
        return interruptible ? BlockingCalls.await(call) : BlockingCalls.awaitUninterruptibly(call);
    }
}
