package io.reactivelock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Holder;
import io.reactivelock.Lease;
import io.reactivelock.LeaseLoss;
import io.reactivelock.LockBackendException.Kind;
import io.reactivelock.LockClientDisposedException;
import io.reactivelock.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Contract tests for releasing a lock and closing a client. */
interface ReleaseContract extends LockSubjectSource {
    @Test
    @DisplayName("C2: a release frees the lock and returns true; no loss is signalled")
    default void releases(Scene scene) {
        Lease lease = scene.acquired();
        assertThat(scene.await(lease.release())).isTrue();
        assertThat(lease.isValid()).isFalse();
        assertThat(lease.remaining()).isZero();
        assertThat(scene.await(lease.lost().hasElement())).isFalse();
        assertThat(scene.isFree()).isTrue();
    }

    @Test
    @DisplayName("C1: releasing a lost lease returns false and does not affect the next holder")
    default void saysThatTheLeaseHadBeenLost() {
        try (Scene scene = Scene.withSkippingClock(this)) {
            Lease lease =
                    scene.await(scene.client.acquire(scene.expiringRequest().withoutRenewal()));
            scene.skipLeaseTime();
            scene.takeWhenFree(scene.request().leaseTime());
            assertThat(scene.await(lease.release())).isFalse();
            assertThat(scene.isFree()).isFalse();
        }
    }

    @Test
    @DisplayName("C3: a release is retried if its reply is lost, and returns the original result")
    default void releasesAgainAfterALostReply(Scene scene) {
        scene.network.next(LockOperation.RELEASE, LockFault.breakOff());
        scene.network.next(LockOperation.RELEASE, LockFault.refuse(Kind.TRANSIENT));
        scene.network.next(LockOperation.RELEASE, LockFault.duplicate());
        assertThat(scene.await(scene.acquired().release())).isTrue();
        assertThat(scene.isFree()).isTrue();
    }

    @Test
    @DisplayName("C10: holdAtLeast keeps the lock for that time and no longer, however the lease ends")
    default void holdsAtLeast(Scene scene) {
        LockRequest job = scene.request().holdAtLeast(leaseTime());
        Duration held = scene.elapsed(() -> {
            Lease lease = scene.await(scene.client.acquire(job));
            assertThat(scene.await(lease.release())).isTrue();
            assertThat(lease.isValid()).isFalse();
            scene.takeWhenFree(leaseTime());
        });
        assertThat(held).isGreaterThan(ContractTime.atLeast(leaseTime()));

        scene.takeWhenFree(leaseTime());
        Duration closed = scene.elapsed(() -> {
            scene.await(scene.client.acquire(job));
            scene.awaitEnd(scene.client.close());
            scene.takeWhenFree(leaseTime());
        });
        assertThat(closed).isGreaterThan(ContractTime.atLeast(leaseTime()));
    }

    @Test
    @DisplayName("C10: holdAtLeast keeps the lock after the client, its backend and its connections close")
    default void holdsAtLeastThoughAllIsClosed() {
        try (Scene scene = new Scene(this)) {
            LockSubject leaving = scene.clientOfItsOwn();
            Duration held = scene.elapsed(() -> {
                scene.await(leaving.withLock(scene.request().holdAtLeast(leaseTime()), lease -> Mono.just("done")));
                scene.awaitEnd(leaving.close());
                scene.takeWhenFree(leaseTime());
            });
            assertThat(held).isGreaterThan(ContractTime.atLeast(leaseTime()));
        }
    }

    @Test
    @DisplayName("C6: concurrent releases of a lease send one request and share its result")
    default void releasesOnce(Scene scene) {
        Lease lease = scene.acquired();
        List<Boolean> results =
                scene.await(Flux.range(0, 16).flatMap(i -> lease.release(), 16).collectList());
        assertThat(results).hasSize(16).containsOnly(true);
        assertThat(scene.await(lease.release())).isTrue();
        assertThat(scene.network.calls(LockOperation.RELEASE)).isEqualTo(1);
    }

    @Test
    @DisplayName("G4: any thread can release a lease")
    default void isReleasedOnAnyThread(Scene scene) {
        Lease lease = scene.acquired();
        Thread here = Thread.currentThread();
        Mono<Boolean> elsewhere = Mono.fromCallable(Thread::currentThread)
                .doOnNext(thread -> assertThat(thread).isNotSameAs(here))
                .subscribeOn(Schedulers.boundedElastic())
                .then(lease.release());
        assertThat(elsewhere.block()).isTrue();
        assertThat(scene.isFree()).isTrue();
    }

    @Test
    @DisplayName("C4: the lock is released when the work emits a value, completes empty or fails")
    default void releasesHoweverTheWorkEnds(Scene scene) {
        Boolean value = scene.await(scene.client.withLock(scene.request(), lease -> Mono.just(lease.isValid())));
        assertThat(value).isTrue();
        assertThat(scene.isFree()).isTrue();

        assertThat(scene.await(scene.client
                        .withLock(scene.request(), lease -> Mono.<Integer>empty())
                        .hasElement()))
                .isFalse();
        assertThat(scene.isFree()).isTrue();

        RuntimeException failure = new IllegalStateException("the work failed");
        Stream.of(Mono.<Integer>error(failure), Mono.<Integer>defer(() -> {
                    throw failure;
                }))
                .forEach(work -> {
                    assertThatThrownBy(() -> scene.await(scene.client.withLock(scene.request(), lease -> work)))
                            .isSameAs(failure);
                    assertThat(scene.isFree()).isTrue();
                });
        assertThatThrownBy(() -> scene.await(scene.client.<Integer>withLock(scene.request(), lease -> {
                    throw failure;
                })))
                .isSameAs(failure);
        assertThat(scene.isFree()).isTrue();
    }

    @Test
    @DisplayName("C4: work that ends while the lease is valid returns its value, even if the release fails")
    default void yieldsTheValueThoughTheReleaseFails(Scene scene) {
        scene.network.always(LockOperation.RELEASE, LockFault.refuse(Kind.PERMANENT));
        Holder value = scene.await(scene.client.withLock(scene.request(), lease -> Mono.just(lease.backendHolder())));

        scene.network.heal();
        assertThat(scene.await(scene.network.release(scene.name, value))).isTrue();
    }

    @Test
    @DisplayName("Work under one lock never overlaps, and its tokens increase")
    default void excludes(Scene scene) {
        int rounds = Rounds.of(40, 3);
        int[] counter = new int[1];
        List<Long> tokens = new ArrayList<>();
        Mono<Boolean> increment = scene.client.withLock(scene.request(), lease -> {
            int before = counter[0];
            tokens.add(lease.token().value());
            return Mono.delay(Duration.ofMillis(1), time().scheduler()).map(late -> {
                counter[0] = before + 1;
                return true;
            });
        });
        scene.awaitEnd(Flux.range(0, rounds).flatMap(i -> increment, rounds).then());
        assertThat(counter[0]).isEqualTo(rounds);
        assertThat(tokens).hasSize(rounds).isSorted().doesNotHaveDuplicates();
    }

    @Test
    @DisplayName("C7: closing a client releases its locks, fails its waiters and rejects new requests")
    default void endsInOrder(Scene scene) {
        Lease lease = scene.acquired();
        Scene.Waiter waiter = new Scene.Waiter(scene.client.acquire(scene.request()));
        scene.awaitEnd(scene.client.close());
        assertThat(scene.isFree()).isTrue();
        assertThat(lease.isValid()).isFalse();
        assertThat(scene.await(lease.lost()).reason()).isEqualTo(LeaseLoss.Reason.DISPOSED);
        Stream.of(
                        waiter.lease,
                        scene.client.acquire(scene.request()),
                        scene.client.tryAcquire(scene.request()),
                        scene.client.withLock(scene.request(), late -> Mono.just(1)))
                .forEach(refused ->
                        assertThatThrownBy(() -> scene.await(refused)).isInstanceOf(LockClientDisposedException.class));
        scene.awaitEnd(scene.client.close());
    }
}
