package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.Connection;
import io.reactivelock.ChangesJvm;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** A cancel request names a session, not a statement. It must reach the cancelled statement, and no later statement. */
@ChangesJvm("the hook for dropped errors")
abstract class CancelContract extends ToolScenarios {
    private static final int CALLS = 400;

    final TcpProxy proxy = TcpProxy.to(database.host(), database.port());
    final ConnectionPool one = Database.pool(database.factory(proxy.host(), proxy.port()), 1);
    final TransactionLock locks = TransactionLock.create(one, PATIENT);

    CancelContract(ToolDatabase database) {
        super(database);
    }

    @BeforeEach
    void dropErrors() {
        // The error of a cancelled call has no subscriber.
        Hooks.onErrorDropped(e -> {});
    }

    @AfterEach
    void close() {
        proxy.heal();
        one.close().block(PATIENCE);
        proxy.close();
    }

    @Test
    void keepsTheConnectionUntilTheCancelRequestHasArrived() { // T4
        Connection holder = begin();
        locks.lock(holder, name).block(PATIENCE);
        Disposable waiting = locks.withLock(name, it -> Mono.empty()).subscribe();
        awaitWaiting(1);
        proxy.holdRequests();
        long accepted = proxy.accepted();

        waiting.dispose();
        proxy.whenAccepted(accepted + 1).block(PATIENCE);
        // The server grants the lock before the cancel request arrives, and the guard rolls back.
        proxy.connections().get(0).releaseRequests();
        commit(holder);

        StepVerifier.create(one.create()
                        .flatMap(
                                next -> Database.run(next, database.sleep(0.01)).then(Mono.from(next.close()))))
                .expectSubscription()
                .expectNoEvent(Duration.ofMillis(300))
                .then(proxy::releaseRequests)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void cancelsAtRandomMomentsHitNoOtherStatementAndLeaveNoWaiter() { // T4, G7
        TransactionLock contended = TransactionLock.create(pool, PATIENT);

        // Every second call is an unrelated statement on the same pool, and must not fail.
        Flux.range(0, CALLS)
                .flatMap(
                        i -> i % 2 == 0
                                ? cancelAtRandom(contended.withLock(name, it -> Database.run(it, database.sleep(0.03))))
                                : bystander(),
                        16)
                .then()
                .block(PATIENCE);

        awaitNoneAcquired();
        awaitIdleServer();
        assertThat(contended.tryWithLock(List.of(name), it -> Mono.just("free")).block(PATIENCE))
                .isEqualTo("free");
    }

    private Mono<Void> bystander() {
        return Mono.usingWhen(
                pool.create(), connection -> Database.run(connection, database.sleep(0.005)), Connection::close);
    }

    /** Completes when the call was cancelled, or ended before that. */
    private static Mono<Void> cancelAtRandom(Mono<Void> call) {
        return Mono.create(done -> {
            Disposable running = call.doFinally(signal -> done.success()).subscribe(nothing -> {}, failed -> {});
            Schedulers.parallel()
                    .schedule(running::dispose, ThreadLocalRandom.current().nextInt(120), TimeUnit.MILLISECONDS);
        });
    }
}
