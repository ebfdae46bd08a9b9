package io.reactivelock.postgresql;

import static io.reactivelock.Grants.holder;
import static io.reactivelock.Waiting.get;
import static io.reactivelock.postgresql.PostgresFixture.CHECK;
import static io.reactivelock.postgresql.PostgresFixture.LEASE;
import static io.reactivelock.postgresql.PostgresFixture.command;
import static io.reactivelock.postgresql.PostgresFixture.renewal;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.Holder;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testservers.PostgresServer;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** G1: no call blocks the caller's or the driver's thread, including the first call. */
class PostgresBlockingTest implements BlockingCanary {
    @Test
    @DisplayName("G1: nothing blocks, on the pool or on the dedicated connection")
    void nothingBlocks() {
        try (PostgresServer server = PostgresServer.start();
                PostgresFixture fixture = new PostgresFixture(server)) {
            PostgresLockBackend backend = fixture.otherBackend();
            Holder holder = holder();
            Mono<WaitSignal> firstSignal = backend.signals().next();
            Mono<List<RenewalResult>> cycle = firstSignal
                    .then(backend.enqueue(command("a", holder), CHECK))
                    .then(backend.enqueue(command("a", holder()), CHECK))
                    .then(backend.renew(List.of(renewal("a", holder))).collectList())
                    .delayUntil(renewed -> backend.release("a", holder))
                    .delayUntil(renewed -> permits(backend, holder))
                    .delayUntil(renewed -> backend.close());

            assertThat(get(cycle.subscribeOn(Schedulers.parallel())))
                    .containsExactly(new RenewalResult.Renewed(holder, LEASE));
        }
    }

    private static Mono<Boolean> permits(LockBackend backend, Holder holder) {
        LockBackend permits = backend.permits().orElseThrow();
        WaitQueue queue = permits.waitQueue().orElseThrow();
        return queue.signals()
                .next()
                .then(queue.enqueue(command("b", holder), CHECK))
                .then(queue.enqueue(command("b", holder()), CHECK))
                .then(permits.renew(List.of(renewal("b", holder))).then())
                .then(permits.release("b", holder));
    }
}
