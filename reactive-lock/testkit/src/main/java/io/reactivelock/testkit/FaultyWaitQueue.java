package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockOperation.ENQUEUE;
import static io.reactivelock.testkit.LockOperation.LEAVE;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.Optional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The queue of a {@link FaultyLockBackend}. */
record FaultyWaitQueue(WaitQueue queue, FaultyNetwork network) implements WaitQueue {
    @Override
    public Mono<AttemptResult> enqueue(AcquireCommand command, Duration checkInterval) {
        return network.send(ENQUEUE, command.name(), queue.enqueue(command, checkInterval), AttemptResult.class)
                .next();
    }

    @Override
    public Mono<Void> leave(String name, Holder holder) {
        return network.send(LEAVE, name, queue.leave(name, holder), Void.class).then();
    }

    @Override
    public Optional<Mono<Void>> heartbeat() {
        return queue.heartbeat();
    }

    @Override
    public Flux<WaitSignal> signals() {
        return network.signalsOf(queue);
    }
}
