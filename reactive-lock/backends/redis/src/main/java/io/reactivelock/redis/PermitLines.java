package io.reactivelock.redis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Leads calls through the {@link PermitLine} of their name. A name gets its line when Redis queues a request. */
final class PermitLines {
    private static final Mono<AttemptResult> HELD_BACK = Mono.just(new AttemptResult.Busy(null));

    private final Map<String, PermitLine> lines = new ConcurrentHashMap<>();

    /** The requests in Redis's queue. They skip the line, because a handed-off permit is idle until they confirm it. */
    private final Set<Holder> queued = ConcurrentHashMap.newKeySet();

    private final LocalTurns turns;
    private final Scheduler timer;
    private final Alarm alarm;

    PermitLines(LocalTurns turns, Scheduler timer) {
        this.turns = turns;
        this.timer = timer;
        this.alarm = new Alarm(timer, this::tick);
    }

    /** Sends the attempt, or answers "busy" and signals the holder's turn later. */
    Mono<AttemptResult> enqueue(AcquireCommand command, Mono<AttemptResult> attempt) {
        Mono<AttemptResult> send = attempt.doOnNext(reply -> onReply(command, reply));
        return Mono.defer(() -> {
            PermitLine line = lines.get(command.name());
            if (line == null || !turns.hasListener() || queued.contains(command.holder())) {
                return send;
            }
            boolean isHeldBack = line.holdsBack(command.holder(), command.permits(), now());
            turns.emit();
            return isHeldBack ? HELD_BACK : send;
        });
    }

    private void onReply(AcquireCommand command, AttemptResult reply) {
        if (reply instanceof AttemptResult.Queued) {
            queued.add(command.holder());
            lines.computeIfAbsent(
                    command.name(), name -> new PermitLine(command.permits().limit(), turns, now()));
            alarm.set(PermitLine.TICK);
        } else {
            queued.remove(command.holder());
        }
    }

    Mono<Boolean> release(String name, Holder holder, Mono<Boolean> release) {
        return sendThen(name, release, line -> line.onRelease(holder, now()));
    }

    Mono<Void> leave(String name, Holder holder, Mono<Void> leave) {
        return sendThen(name, leave.doFirst(() -> queued.remove(holder)), line -> line.onLeave(holder, now()));
    }

    /** Sends the call first, so that the attempts which it makes room for follow it. They do not await its reply. */
    private <T> Mono<T> sendThen(String name, Mono<T> call, Consumer<PermitLine> event) {
        return Mono.fromDirect(subscriber -> {
            call.subscribe(subscriber);
            PermitLine line = lines.get(name);
            if (line != null) {
                event.accept(line);
                turns.emit();
            }
        });
    }

    private void tick() {
        long now = now();
        lines.values().removeIf(line -> line.tick(now));
        if (!lines.isEmpty()) {
            alarm.set(PermitLine.TICK);
        }
        turns.emit();
    }

    private long now() {
        return timer.now(NANOSECONDS);
    }
}
