package io.reactivelock.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.reactivelock.Lease;
import io.reactivelock.LeaseLostException;
import io.reactivelock.LockBackendException;
import io.reactivelock.LockClient;
import io.reactivelock.LockRequest;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The rules of permits and of read-write locks, through a client on any backend. */
interface PermitsRecipeContract extends RecipeContract {
    @Test
    @DisplayName("I8: three clients never hold more permits than the limit, and every request is granted")
    default void staysWithinTheLimit() {
        try (RecipeScene scene = new RecipeScene(this)) {
            List<LockClient> clients = List.of(scene.first, scene.second, scene.another());
            AtomicInteger taken = new AtomicInteger();
            AtomicInteger most = new AtomicInteger();
            scene.awaitEnd(Flux.range(0, 150)
                    .flatMap(
                            i -> {
                                int count = 1 + ThreadLocalRandom.current().nextInt(5);
                                return clients.get(i % 3)
                                        .withLock(
                                                scene.request("a").permits(count, 5),
                                                lease -> Mono.fromRunnable(() -> most.accumulateAndGet(
                                                                taken.addAndGet(count), Math::max))
                                                        .then(Mono.fromRunnable(() -> taken.addAndGet(-count))));
                            },
                            24)
                    .then());
            assertThat(most.get()).isBetween(1, 5);
            assertThat(taken).hasValue(0);
        }
    }

    @Test
    @DisplayName("I8, B7: a holder that loses its permits gets an error, and its work is cancelled")
    default void reportsTheLossOfPermits() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest request =
                    scene.request("a").permits(2, 3).renewalInterval(leaseTime().dividedBy(4));
            Sinks.One<Lease> started = Sinks.one();
            Sinks.One<Throwable> end = Sinks.one();
            scene.first
                    .withLock(request, lease -> {
                        started.tryEmitValue(lease);
                        return Mono.never();
                    })
                    .subscribe(value -> {}, end::tryEmitValue);
            scene.takeAwayPermits(scene.await(started.asMono()));
            assertThat(scene.await(end.asMono())).isInstanceOf(LeaseLostException.class);
            scene.awaitAllPermits("a", 3);
        }
    }

    @Test
    @DisplayName("I9: a second limit for a name in use is an error that names both limits")
    default void rejectsASecondLimitForOneName() {
        try (RecipeScene scene = new RecipeScene(this)) {
            Lease held = scene.await(scene.first.acquire(scene.request("a").permits(1, 7)));
            assertThatThrownBy(() ->
                            scene.await(scene.second.acquire(scene.request("a").permits(1, 4))))
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("7")
                    .hasMessageContaining("4");
            scene.await(held.release());
            scene.await(scene.second.acquire(scene.request("a").permits(1, 4)));
        }
    }

    @Test
    @DisplayName("I9: a read lock is an error while its name is in use for a lock, and also after the lock's release")
    default void rejectsPermitsWithTheNameOfALock() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockRequest read = ReadWriteLock.of(scene.request("a")).read();
            Lease writer = scene.await(scene.first.acquire(scene.request("a")));
            assertThatThrownBy(() -> scene.await(scene.second.tryAcquire(read)))
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("give the permits another name");
            scene.await(writer.release());
            assertThatThrownBy(() -> scene.await(scene.second.acquire(read)))
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("give the permits another name");
        }
    }

    @Test
    @DisplayName("I4, A3: a cancel at any moment leaves no permit taken")
    default void aCancelLeavesNoPermitTaken() {
        try (RecipeScene scene = new RecipeScene(this)) {
            AtomicInteger turn = new AtomicInteger();
            scene.cancelAtAnyMoment(cancels(), () -> {
                int i = turn.incrementAndGet();
                LockRequest request = scene.request("a" + i % 4).permits(1 + i % 3, 3);
                return (i % 2 == 0 ? scene.first : scene.second).withLockMany(request, lease -> Flux.never());
            });
            for (int i = 0; i < 4; i++) {
                scene.awaitAllPermits("a" + i, 3);
            }
        }
    }

    @Test
    @DisplayName("I10: readers share the lock, a writer waits for them, and later readers wait for the writer")
    default void starvesNoWriter() {
        try (RecipeScene scene = new RecipeScene(this)) {
            LockClient one = scene.patient();
            LockClient other = scene.patient();
            ReadWriteLock lock = ReadWriteLock.of(scene.request("a"));
            List<Lease> readers = Stream.of(one, other)
                    .map(client -> scene.await(client.acquire(lock.read())))
                    .toList();
            Sinks.One<Lease> writer = Sinks.one();
            one.acquire(lock.write()).subscribe(writer::tryEmitValue, writer::tryEmitError);
            scene.until(
                    () -> other.tryAcquire(lock.read()).flatMap(Lease::release).hasElement(), read -> !read);
            Sinks.One<Lease> late = Sinks.one();
            other.acquire(lock.read()).subscribe(late::tryEmitValue, late::tryEmitError);

            scene.await(readers.get(0).release());
            assertThat(writer.asMono().toFuture()).isNotDone();
            scene.await(readers.get(1).release());
            Lease written = scene.await(writer.asMono());
            assertThat(scene.await(other.tryAcquire(lock.read()).hasElement())).isFalse();
            readers.forEach(reader -> assertThat(written.token().value())
                    .isGreaterThan(reader.token().value()));
            scene.await(written.release());
            assertThat(scene.await(late.asMono()).token().value())
                    .isGreaterThan(written.token().value());
        }
    }

    @Test
    @DisplayName("I10: a reader that requests the write lock fails, because it would wait for itself")
    default void refusesAnUpgrade() {
        try (RecipeScene scene = new RecipeScene(this)) {
            ReadWriteLock lock = ReadWriteLock.of(scene.request("a"));
            assertThatThrownBy(() -> scene.await(scene.first.withLock(
                            lock.read(), lease -> scene.first.withLock(lock.write(), both -> Mono.just(1)))))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("wait for itself");
            Integer inside = scene.await(scene.first.withLock(
                    lock.write(), lease -> scene.first.withLock(lock.read().reentrant(), both -> Mono.just(1))));
            assertThat(inside).isEqualTo(1);
        }
    }
}
