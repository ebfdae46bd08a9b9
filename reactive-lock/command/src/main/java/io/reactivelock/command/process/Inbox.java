package io.reactivelock.command.process;

import io.reactivelock.command.terminal.CommandFailure;
import io.reactivelock.command.terminal.ExitCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** The one place where the thread of a run waits. Signals and other threads wake it. */
public final class Inbox {
    public record Signal(String name, int number) {
        /** Returns whether the sender wants the run to end. Daemons use the other signals to reload. */
        boolean asksToEnd() {
            return name.equals("TERM") || name.equals("INT");
        }
    }

    private final Queue<Signal> signals = new ConcurrentLinkedQueue<>();
    private final Semaphore wakeUps = new Semaphore(0);

    public void deliver(Signal signal) {
        signals.add(signal);
        wake();
    }

    public void wake() {
        wakeUps.release();
    }

    /** Takes the signals that have arrived. If there is one, it first waits this long for repeats. */
    List<Signal> distinctSignals(Duration spread) {
        if (signals.isEmpty()) {
            return List.of();
        }
        long end = System.nanoTime() + spread.toNanos();
        for (long left = spread.toNanos(); left > 0; left = end - System.nanoTime()) {
            pause(Duration.ofNanos(left));
        }
        return Stream.generate(signals::poll)
                .takeWhile(Objects::nonNull)
                .distinct()
                .toList();
    }

    /** Waits for the given time, or until this inbox is woken. */
    public void pause(Duration longest) {
        try {
            if (wakeUps.tryAcquire(longest.toNanos(), TimeUnit.NANOSECONDS)) {
                wakeUps.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the run was interrupted", e);
        }
    }

    /** Ends the command if a signal has arrived. Call it only while no program runs. */
    public void failOnSignal() {
        Optional.ofNullable(signals.poll()).ifPresent(signal -> {
            throw new CommandFailure(
                    ExitCode.SIGNAL + signal.number(), "ended by SIG" + signal.name() + " while waiting");
        });
    }

    /** Waits for a result. A signal cancels the call and ends the command. */
    public <T> Optional<T> await(Mono<T> call) {
        CompletableFuture<T> result = call.toFuture();
        var _ = result.whenComplete((value, failure) -> wake());
        try {
            for (failOnSignal(); !result.isDone(); failOnSignal()) {
                pause(Duration.ofDays(1));
            }
            return Mono.fromFuture(result).blockOptional();
        } finally {
            result.cancel(false);
        }
    }
}
