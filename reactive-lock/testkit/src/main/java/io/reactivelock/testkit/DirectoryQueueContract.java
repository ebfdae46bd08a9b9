package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.Holder;
import io.reactivelock.spi.AttemptResult.Queued;
import io.reactivelock.spi.ListedHold;
import io.reactivelock.spi.ListedLock;
import io.reactivelock.spi.ListedWaiter;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Additional {@link LockDirectoryContract} tests for backends with a wait queue. */
public interface DirectoryQueueContract extends LockDirectoryContract {
    @Test
    @DisplayName("O1: a lock shows the length of its queue, and the first waiters in their order")
    default void inspectsTheQueue() {
        Contender holder = new Contender(this);
        holder.enter();
        List<Contender> waiters = Stream.generate(holder::rival)
                .limit(ListedLock.SHOWN_WAITERS + 2)
                .toList();
        waiters.forEach(waiter -> assertThat(waiter.enqueue()).isInstanceOf(Queued.class));

        ListedLock lock = operate(directory -> directory.inspect(holder.name()));

        assertThat(lock.waiting()).isEqualTo(waiters.size());
        List<Holder> inOrder = waiters.stream().map(Contender::holder).toList();
        assertThat(lock.firstWaiters().stream().map(ListedWaiter::holder))
                .containsExactlyElementsOf(inOrder.subList(0, ListedLock.SHOWN_WAITERS));
    }

    @Test
    @DisplayName("O3: the first waiter waits behind a revoked grant, and its release wakes that waiter")
    default void passesARevokedLockOn() {
        Contender waiter = new Contender(this);
        String name = waiter.name();
        try (TurnRecorder turns = new TurnRecorder(backend().waitQueue().orElseThrow(), time())) {
            waiter.rival().enter();
            assertThat(waiter.enqueue()).isInstanceOf(Queued.class);
            ListedHold hold =
                    operate(directory -> directory.inspect(name)).holds().get(0);

            boolean revoked = operate(directory -> directory.revoke(name, hold));
            assertThat(revoked).isTrue();
            assertThat(waiter.enqueue()).isInstanceOf(Queued.class);
            operate(directory -> directory.release(name, hold).thenReturn(true));

            turns.await(waiter.holder());
            assertThat(waiter.enter()).isGreaterThan(hold.token());
        }
    }
}
