package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.Outcome;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

abstract class TransactionLockContract extends ToolScenarios {
    final TransactionLock locks = TransactionLock.create(pool, PATIENT);

    TransactionLockContract(ToolDatabase database) {
        super(database);
    }

    @Test
    void holdersRunInTurnAndReadTheLastCommit() { // T1
        insertAccount();

        Flux.range(0, 100)
                .flatMap(i -> locks.withLock(name, this::increment), 16)
                .then()
                .block(PATIENCE);

        assertThat(amount()).isEqualTo(100);
    }

    @Test
    void locksSeveralNamesInAnyOrderInSerializableSessions() { // T1, T5
        insertAccount();
        ConnectionPool serializable = Database.pool(database.serializable(), 4);
        TransactionLock strict = TransactionLock.create(serializable, PATIENT);
        String other = name + ":other";

        Flux.range(0, 100)
                .flatMap(
                        i -> strict.withLock(i % 2 == 0 ? List.of(name, other) : List.of(other, name), this::increment),
                        16)
                .then(serializable.close())
                .block(PATIENCE);

        assertThat(amount()).isEqualTo(100);
    }

    @Test
    void aTryOfAHeldLockIsEmptyAndLocksNothing() { // T2
        Connection holder = begin();
        Connection trying = begin();
        locks.lock(holder, name).block(PATIENCE);

        assertThat(locks.tryWithLock(List.of(name + ":free", name), it -> Mono.just("worked"))
                        .blockOptional(PATIENCE))
                .isEmpty();
        assertThat(locks.tryLock(trying, name).block(PATIENCE)).isFalse();
        assertThat(locks.tryWithLock(List.of(name + ":free"), it -> Mono.just("worked"))
                        .block(PATIENCE))
                .isEqualTo("worked");
        commit(holder);
        assertThat(locks.tryLock(trying, name).block(PATIENCE)).isTrue();
    }

    @Test
    void endsTheWaitAtTheLockTimeoutAndRestoresTheSessionsTimeout() { // T3
        Connection holder = begin();
        Connection joined = begin();
        locks.lock(holder, name).block(PATIENCE);
        TransactionLock hasty = TransactionLock.create(pool, HASTY);

        Outcome.of(hasty.withLock(name, it -> Mono.just("worked")))
                .expectErrorSatisfies(e -> {
                    assertKind(e, Kind.TRANSIENT);
                    assertThat(e).hasMessageContaining(name).hasMessageMatching("(?is).*lock (wait )?timeout.*");
                })
                .verify(PATIENCE);
        database.setLockTimeout(joined, 77);
        hasty.lock(joined, name + ":free").block(PATIENCE);
        assertThat(database.lockTimeoutMillis(joined)).isEqualTo(77_000);
    }

    @Test
    void aCancelledWaiterLeavesTheQueueOnTheServer() { // T4
        Connection holder = begin();
        locks.lock(holder, name).block(PATIENCE);
        AtomicBoolean worked = new AtomicBoolean();
        Disposable waiting = locks.withLock(name, it -> Mono.fromRunnable(() -> worked.set(true)))
                .subscribe();
        awaitWaiting(1);

        waiting.dispose();

        // The waiter leaves while the holder still has the lock.
        awaitWaiting(0);
        awaitNoneAcquired();
        assertThat(worked).isFalse();
        assertThat(locks.tryWithLock(List.of(name), it -> Mono.just(1)).blockOptional(PATIENCE))
                .isEmpty();
    }

    @Test
    void rejectsALockInAutoCommit() { // T1
        Connection alone = database.connect();
        Outcome.of(locks.lock(alone, name))
                .expectErrorSatisfies(e -> {
                    assertKind(e, Kind.PERMANENT);
                    assertThat(e).hasMessageContaining("auto-commit");
                })
                .verify(PATIENCE);
        Database.close(alone);
    }

    @Test
    void aCallThatWouldWaitForItselfIsRefused() { // E21
        Outcome.of(locks.withLock(name, it -> locks.withLock(List.of("other", name), its -> Mono.just(1))))
                .expectErrorSatisfies(e -> {
                    assertKind(e, Kind.PERMANENT);
                    assertThat(e).hasMessageContaining("would wait for itself");
                })
                .verify(PATIENCE);
        assertThat(locks.withLock(name, it -> locks.withLock(name + ":other", its -> Mono.just(1)))
                        .block(PATIENCE))
                .isEqualTo(1);
    }

    @Test
    void acceptsACallWithTheContextOfAFinishedOne() { // E21
        Mono<Integer> again = locks.<ContextView>withLock(name, it -> Mono.deferContextual(Mono::just))
                .flatMap(kept -> locks.withLock(name, it -> Mono.just(1)).contextWrite(kept));

        assertThat(again.block(PATIENCE)).isEqualTo(1);
    }

    @Test
    void aDeadlockOfSingleLocksIsTransient() { // T5
        Connection one = begin();
        Connection two = begin();
        locks.lock(one, "a" + name).then(locks.lock(two, "b" + name)).block(PATIENCE);

        List<Boolean> locked = Mono.zip(
                        locks.lock(one, "b" + name).thenReturn(true).onErrorResume(ToolScenarios::onlyTransient),
                        locks.lock(two, "a" + name)
                                .thenReturn(true)
                                .onErrorResume(e -> onlyTransient(e)
                                        // The rollback lets the other transaction continue.
                                        .delayUntil(failed -> Database.run(two, "ROLLBACK"))))
                .map(both -> List.of(both.getT1(), both.getT2()))
                .block(PATIENCE);

        assertThat(locked).contains(false);
    }

    @Test
    void errorsOfTheWorkRollBackAndPassThrough() {
        insertAccount();

        Outcome.of(locks.withLock(name, it -> set(it, 7).then(Mono.error(new IllegalStateException("work")))))
                .expectErrorMessage("work")
                .verify(PATIENCE);
        Outcome.of(locks.withLock(name, it -> {
                    throw new NoClassDefFoundError("assembly");
                }))
                .expectError(NoClassDefFoundError.class)
                .verify(PATIENCE);
        assertThat(amount()).isZero();
    }

    @Test
    void rejectsBadNamesAtCallTime() {
        assertThatThrownBy(() -> locks.withLock("", it -> Mono.empty())).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> locks.withLock(List.of(), it -> Mono.empty()))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
