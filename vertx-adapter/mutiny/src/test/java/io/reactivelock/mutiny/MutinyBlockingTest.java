package io.reactivelock.mutiny;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.BlockingCanary;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.blockhound.BlockingOperationError;
import reactor.core.scheduler.Schedulers;

@Tag("nightly")
class MutinyBlockingTest implements BlockingCanary {
    private static <T> Uni<T> onThreadThatMustNotBlock(Uni<T> uni) {
        return uni.runSubscriptionOn(Schedulers.parallel()::schedule);
    }

    @Test
    @DisplayName("G1, control: a blocking call on a non-blocking thread is detected")
    void detectsABlockingCallInAUni() {
        Uni<Integer> blocks = onThreadThatMustNotBlock(Uni.createFrom().item(() -> {
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            return 1;
        }));
        assertThatThrownBy(() -> blocks.await().atMost(PATIENCE)).hasCauseInstanceOf(BlockingOperationError.class);
    }

    @Test
    @DisplayName("G1: no call of a client blocks, from its first acquire to its close")
    void doesNotBlock() {
        FaultyLockBackend network = FaultyLockBackend.around(InMemoryLockBackend.create(), Schedulers.parallel());
        Stream.of(LockOperation.values())
                .forEach(operation -> network.always(operation, LockFault.delayReply(Duration.ofMillis(1))));
        LockRequest request = LockRequest.of("lock")
                .leaseTime(Duration.ofMinutes(10))
                .renewalInterval(Duration.ofMillis(30))
                .waitTime(Duration.ofMinutes(2));
        MutinyLockClient client = MutinyLockClient.create(network);
        Uni<Integer> contended = Multi.createFrom()
                .range(0, 50)
                .onItem()
                .transformToUni(
                        i -> client.withLock(request, lease -> Uni.createFrom().item(i)))
                .merge(50)
                .collect()
                .asList()
                .map(done -> done.size());
        Uni<Long> many = client.withLockMany(
                        request, lease -> Multi.createFrom().items(1, 2, 3))
                .collect()
                .with(Collectors.counting());
        Uni<?> lost = client.acquire(request.maxHold(Duration.ofMillis(50))).chain(MutinyLease::lost);
        Uni<?> refused = client.acquire(request)
                .chain(held -> client.acquire(request.waitTime(Duration.ofMillis(20)))
                        .onFailure()
                        .recoverWithNull()
                        .chain(held::release));
        Uni<Integer> calls =
                contended.call(() -> many).call(() -> lost).call(() -> refused).call(client::close);
        assertThat(onThreadThatMustNotBlock(calls).await().atMost(PATIENCE)).isEqualTo(50);
    }
}
