package io.reactivelock.recipes;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

@Tag("nightly")
class RecipesBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: no recipe blocks")
    void doesNotBlock() {
        FaultyLockBackend network = FaultyLockBackend.around(InMemoryLockBackend.create(), Schedulers.parallel());
        Stream.of(LockOperation.values())
                .forEach(operation -> network.always(operation, LockFault.delayReply(Duration.ofMillis(1))));
        LockClient locks = LockClient.create(network);
        LockRequest request = LockRequest.of("a");
        LeaderElection election = LeaderElection.create(locks, "one");
        ReadWriteLock readWrite = ReadWriteLock.of(LockRequest.of("c"));

        Mono<Long> all = Flux.concat(
                        election.lead(request, term -> election.leader(request)),
                        LockedJob.create(locks, request, "one").skipIfHeld(lease -> Mono.just(2)),
                        LockedJob.create(locks, request, "one").lastRun(),
                        MultiLock.of("b", "a").withLocks(locks, held -> Mono.just(3)),
                        Flux.range(0, 20)
                                .flatMap(i -> locks.withLock(
                                        i % 3 == 0 ? readWrite.write() : readWrite.read(), lease -> Mono.just(i))))
                .count()
                .delayUntil(done -> locks.close().thenReturn(1));
        assertThat(all.subscribeOn(Schedulers.parallel()).block(PATIENCE)).isBetween(23L, 24L);
    }
}
