package io.reactivelock.testkit;

import io.reactivelock.LockBackendException;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** The scripted faults and the call counts that a {@link FaultyLockBackend} shares with its queue and its permits. */
final class FaultyNetwork {
    final CallCounter calls = new CallCounter();
    volatile boolean losesSignals;
    volatile Duration signalDelay = Duration.ZERO;

    private final Scheduler scheduler;
    private final List<Sinks.Empty<WaitSignal>> subscriptions = new CopyOnWriteArrayList<>();

    // Guarded by this
    private final Map<LockOperation, Queue<List<LockFault>>> next = new EnumMap<>(LockOperation.class);
    private final Map<LockOperation, List<LockFault>> always = new EnumMap<>(LockOperation.class);

    FaultyNetwork(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    synchronized void next(LockOperation operation, List<LockFault> faults) {
        next.computeIfAbsent(operation, first -> new ArrayDeque<>()).add(faults);
    }

    synchronized void always(LockOperation operation, List<LockFault> faults) {
        always.put(operation, faults);
    }

    synchronized void heal() {
        next.clear();
        always.clear();
        losesSignals = false;
        signalDelay = Duration.ZERO;
    }

    <T> Flux<T> send(LockOperation operation, String lockName, Publisher<T> request, Class<T> type) {
        return Flux.defer(() -> {
            Flux<Object> call = Flux.from(request).cast(Object.class);
            for (LockFault fault : takeFaults(operation)) {
                call = fault.apply(call, lockName, scheduler);
            }
            // the replay subscribes once and is never cancelled
            Flux<T> detached = call.replay().autoConnect().cast(type);
            return detached.doOnSubscribe(sent -> calls.add(operation));
        });
    }

    private synchronized List<LockFault> takeFaults(LockOperation operation) {
        Queue<List<LockFault>> scripted = next.get(operation);
        List<LockFault> faults = scripted == null ? null : scripted.poll();
        return faults != null ? faults : always.getOrDefault(operation, List.of());
    }

    Flux<WaitSignal> signalsOf(WaitQueue queue) {
        return Flux.defer(() -> {
            Sinks.Empty<WaitSignal> breaks = Sinks.empty();
            subscriptions.add(breaks);
            return queue.signals()
                    .filter(signal -> !losesSignals)
                    .flatMap(this::delayed, Integer.MAX_VALUE)
                    .takeUntilOther(breaks.asMono())
                    .concatWith(Mono.error(
                            () -> new LockBackendException("signals", Kind.UNKNOWN, "the connection broke", null)))
                    .doFinally(end -> subscriptions.remove(breaks));
        });
    }

    private Mono<WaitSignal> delayed(WaitSignal signal) {
        Duration delay = signalDelay;
        return delay.isZero() ? Mono.just(signal) : Mono.just(signal).delayElement(delay, scheduler);
    }

    void breakSignals() {
        subscriptions.forEach(Sinks.Empty::tryEmitEmpty);
    }
}
