package io.reactivelock.internal;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.Waiting.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockClientOptions;
import io.reactivelock.LockRequest;
import io.reactivelock.mutiny.MutinyLease;
import io.reactivelock.mutiny.MutinyLockClient;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.testkit.FaultyLockBackend;
import io.reactivelock.testkit.InMemoryLockBackend;
import io.reactivelock.testkit.LockFault;
import io.reactivelock.testkit.LockOperation;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.infrastructure.Infrastructure;
import io.smallrye.mutiny.subscription.Cancellable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.scheduler.Schedulers;

/**
 * Cancels of a {@code Uni} that race with grants, on real threads. The test is in the engine's package, because it
 * checks that the engine keeps no state afterwards.
 */
@Tag("nightly")
class MutinyRaceTest {
    private static final int RACES = Integer.getInteger("reactivelock.races", 20_000);
    private static final List<String> NAMES =
            IntStream.range(0, 8).mapToObj(i -> "lock-" + i).toList();

    private final InMemoryLockBackend server = InMemoryLockBackend.create();
    private final DefaultLockClient client = new DefaultLockClient(
            asynchronous(server), LockClientOptions.defaults().backOff(Duration.ofMillis(1), Duration.ofMillis(20)));
    private final MutinyLockClient locks = MutinyLockClient.create(client);

    @AfterEach
    void close() {
        locks.close().await().atMost(PATIENCE);
    }

    private static LockBackend asynchronous(LockBackend server) {
        FaultyLockBackend network = FaultyLockBackend.around(server, Schedulers.parallel());
        Stream.of(LockOperation.values())
                .forEach(operation -> network.always(operation, LockFault.delayReply(Duration.ofNanos(1))));
        return network;
    }

    static Stream<UnaryOperator<Uni<MutinyLease>>> downstreamOperators() {
        return Stream.of(
                lease -> lease,
                lease -> lease.emitOn(Infrastructure.getDefaultExecutor()),
                lease -> lease.map(taken -> taken).invoke(taken -> {}),
                lease -> lease.onItem().delayIt().by(Duration.ofMillis(1)),
                lease -> Uni.join()
                        .first(lease, soon().replaceWith((MutinyLease) null))
                        .toTerminate());
    }

    @ParameterizedTest
    @MethodSource("downstreamOperators")
    @DisplayName(
            "A3, C9, G2, F5, G7: a cancel at any moment leaves no waiter and no timer, and a dropped lease expires")
    void aCancelledAcquireLeavesNothingBehind(UnaryOperator<Uni<MutinyLease>> operator) {
        race(i -> operator.apply(locks.acquire(request(i)))
                .chain(lease -> lease == null ? Uni.createFrom().nullItem() : lease.release()));
        expectNothingLeft();
    }

    @Test
    @DisplayName("C4: a cancel at any moment of withLock releases the lock")
    void aCancelledWithLockReleasesItsLock() {
        MutinyLockClient client = MutinyLockClient.create(asynchronous(server));
        race(i -> client.withLock(request(i), lease -> soon()));
        race(i -> client.withLockMany(request(i), lease -> soon().toMulti()).toUni());
        client.close().await().atMost(PATIENCE);
        expectNothingLeft();
    }

    /** Subscribes to many calls, and cancels each at a random moment within 200 microseconds. */
    private static void race(Function<Integer, Uni<?>> started) {
        Multi.createFrom()
                .range(0, RACES / 2)
                .onItem()
                .transformToUni(i -> Uni.createFrom().<Integer>emitter(done -> {
                    Cancellable running = started.apply(i).subscribe().with(item -> {}, failure -> {});
                    Schedulers.parallel()
                            .schedule(
                                    () -> {
                                        running.cancel();
                                        done.complete(i);
                                    },
                                    ThreadLocalRandom.current().nextInt(200),
                                    TimeUnit.MICROSECONDS);
                }))
                .merge(64)
                .collect()
                .last()
                .await()
                .atMost(PATIENCE);
    }

    private static Uni<Long> soon() {
        return Uni.createFrom()
                .emitter(emitter -> Schedulers.parallel()
                        .schedule(
                                () -> emitter.complete(1L),
                                ThreadLocalRandom.current().nextInt(300_000),
                                TimeUnit.NANOSECONDS));
    }

    private static LockRequest request(int i) {
        return LockRequest.of(NAMES.get(i % NAMES.size()))
                .leaseTime(Duration.ofSeconds(2))
                .renewalInterval(Duration.ofMillis(200))
                .waitTime(Duration.ofHours(1));
    }

    private void expectNothingLeft() {
        eventually(() -> {
            System.gc(); // lets the client find dropped leases
            assertThat(leftovers()).isEmpty();
        });
    }

    private List<String> leftovers() {
        Stream<String> held = NAMES.stream()
                .filter(name ->
                        server.heldBy(name).isPresent() || !server.waiters(name).isEmpty())
                .map(name -> name + " has a holder or a waiter");
        Stream<String> inEngine = Stream.of(
                        "timers " + client.runtime.timers.size(),
                        "signalled " + client.lockSession.signals.size(),
                        "locks " + client.lockSession.locks.size(),
                        "pending " + client.runtime.pendingWork.count(),
                        "waiting " + (client.options().maxWaiters() - client.runtime.waiterPlaces.availablePermits()))
                .filter(count -> !count.endsWith(" 0"));
        return Stream.concat(held, inEngine).toList();
    }
}
