package io.reactivelock.testkit;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.AttemptResult.Granted;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import io.reactivelock.spi.WaitSignal;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Additional {@link LockDirectoryContract} tests for backends with a wait queue. */
public interface DirectoryQueueContract extends LockDirectoryContract {
    @Test
    @DisplayName("O1: a lock shows the length of its queue, and the first waiters in their order")
    default void inspectsTheQueue() {
        String name = newName();
        assertThat(enqueue(name, newHolder())).isInstanceOf(Granted.class);
        List<Holder> waiters = Stream.generate(LockBackendContract::newHolder)
                .limit(ListedLock.SHOWN_WAITERS + 2)
                .toList();
        waiters.forEach(waiter -> assertThat(enqueue(name, waiter)).isInstanceOf(AttemptResult.Queued.class));

        ListedLock lock = operate(directory -> directory.inspect(name));
        assertThat(lock.waiting()).isEqualTo(waiters.size());
        assertThat(lock.firstWaiters().stream().map(ListedWaiter::holder))
                .containsExactlyElementsOf(waiters.subList(0, ListedLock.SHOWN_WAITERS));
    }

    @Test
    @DisplayName("O3: the first waiter waits behind a revoked grant, and its release wakes that waiter")
    default void passesARevokedLockOn() {
        String name = newName();
        Holder waiter = newHolder();
        Sinks.Many<WaitSignal> heard = Sinks.many().replay().all();
        Disposable listening = backend()
                .waitQueue()
                .orElseThrow()
                .signals()
                .subscribe(signal -> heard.tryEmitNext(signal).orThrow());
        try {
            assertThat(enqueue(name, newHolder())).isInstanceOf(Granted.class);
            // The first signal shows that the subscription is active.
            time().await(heard.asFlux().next());
            assertThat(enqueue(name, waiter)).isInstanceOf(AttemptResult.Queued.class);
            ListedHold hold =
                    operate(directory -> directory.inspect(name)).holds().get(0);

            boolean revoked = operate(directory -> directory.revoke(name, hold));
            assertThat(revoked).isTrue();
            assertThat(enqueue(name, waiter)).isInstanceOf(AttemptResult.Queued.class);

            operate(directory -> directory.release(name, hold).thenReturn(true));
            time().await(wakeUp(heard.asFlux(), waiter));
            assertThat(enqueue(name, waiter))
                    .isInstanceOfSatisfying(
                            Granted.class, grant -> assertThat(grant.token()).isGreaterThan(hold.token()));
        } finally {
            listening.dispose();
        }
    }

    private static Mono<WaitSignal> wakeUp(Flux<WaitSignal> signals, Holder waiter) {
        return signals.filter(signal -> (signal instanceof WaitSignal.HandOff handOff
                                && handOff.holder().equals(waiter))
                        || (signal instanceof WaitSignal.Turn turn
                                && turn.holder().equals(waiter)))
                .next();
    }

    private AttemptResult enqueue(String name, Holder holder) {
        AcquireCommand command = new AcquireCommand(name, holder, longLeaseTime(), 0, 1);
        return time().await(backend().waitQueue().orElseThrow().enqueue(command, Duration.ofMinutes(1)));
    }
}
