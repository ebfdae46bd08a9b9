package io.reactivelock.testservers;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.spi.RenewalResult;
import io.reactivelock.spi.WaitQueue;
import io.reactivelock.spi.WaitSignal;
import io.reactivelock.testkit.ContractTime;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Contract tests for a backend in a database, whose locks and permits share statements and connections. Implement this
 * interface in a test class. The class inherits the tests.
 */
public interface SharedFateContract {
    /**
     * Returns a new backend on a pool of two to four connections, with a reply timeout of several minutes. The contract
     * closes it.
     *
     * @param claimTime the time that a waiter has to claim a hand-off
     */
    LockBackend backendOnSmallPool(Duration claimTime);

    /** Returns a second backend on the same tables, with connections of its own. The contract does not close it. */
    LockBackend direct();

    /**
     * Runs a query in a transaction of another session, which ends when the result is closed.
     *
     * @param query locks rows
     */
    AutoCloseable lockRows(String query) throws Exception;

    @ParameterizedTest(name = "permits: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("B8: a locked row delays only the renewal of its own lease")
    default void renewsBesideALockedRow(boolean permits) throws Exception {
        LockBackend locks = backendOnSmallPool(Duration.ofSeconds(1));
        LockBackend backend = part(locks, permits);
        List<Renewal> batch = Stream.generate(() -> held(backend)).limit(4).toList();
        Renewal slow = batch.get(1);
        Renewal gone = batch.get(2);
        await(backend.release(gone.name(), gone.holder()));
        List<RenewalResult> others =
                List.of(renewed(batch.get(0)), new RenewalResult.Lost(gone.holder()), renewed(batch.get(3)));
        Flux<RenewalResult> results = backend.renew(batch).cache();

        AutoCloseable session = lockRowOf(permits ? "reactive_lock_permit" : "reactive_lock", slow.name());
        try {
            assertThat(await(results.take(3).collectList())).containsExactlyInAnyOrderElementsOf(others);
            Renewal next = batch.get(0);
            assertThat(await(backend.renew(List.of(next)).single())).isEqualTo(renewed(next));
        } finally {
            session.close();
        }

        assertThat(await(results.last())).isEqualTo(renewed(slow));
        await(locks.close().thenReturn(true));
    }

    @ParameterizedTest(name = "permits: {0}, a check waits for the pool already: {1}")
    @CsvSource({"false, false", "true, true"})
    @DisplayName("F3, B8: a waiter confirms its hand-off beside a busy pool, and its subscriber delays no renewal")
    default void confirmsAHandOffBesideABusyPool(boolean permits, boolean isChecking) throws Exception {
        LockBackend locks = backendOnSmallPool(Duration.ofSeconds(16));
        WaitQueue queue = part(locks, permits).waitQueue().orElseThrow();
        Renewal first = held(part(direct(), permits));
        Renewal slow = held(direct());
        AcquireCommand waiter = command(first.name());
        Mono<AttemptResult> attempt = queue.enqueue(waiter, Duration.ofMinutes(5));
        Disposable.Composite running = Disposables.composite();
        Flux<WaitSignal> signals = queue.signals().replay().autoConnect(1, running::add);
        await(signals.ofType(WaitSignal.Recheck.class).next());
        assertThat(await(attempt)).isInstanceOf(AttemptResult.Queued.class);
        Renewal bystander = held(locks);
        // The subscriber blocks its thread until the renewal has been answered.
        Mono<AttemptResult> confirmation = attempt.doOnNext(granted -> assertThat(
                                locks.renew(List.of(bystander)).single().toFuture())
                        .succeedsWithin(Duration.ofMinutes(1))
                        .isEqualTo(renewed(bystander)))
                .cache();
        Mono<Long> blocked = Flux.range(0, 4)
                .flatMap(i -> locks.tryAcquire(command(slow.name())))
                .count()
                .cache();

        AutoCloseable session = lockRowOf("reactive_lock", slow.name());
        try {
            running.add(blocked.subscribe());
            if (isChecking) {
                running.add(confirmation.subscribe());
            }
            await(part(direct(), permits).release(first.name(), first.holder()));
            await(signals.ofType(WaitSignal.HandOff.class).next());

            assertThat(await(confirmation)).isInstanceOf(AttemptResult.Granted.class);
            assertThat(await(part(direct(), permits).release(first.name(), waiter.holder())))
                    .isTrue();
        } finally {
            session.close();
        }

        // The pool now serves its queue, in which no copy of the confirmation may be left.
        await(blocked);
        assertThat(await(part(locks, permits).tryAcquire(command(first.name()))))
                .isInstanceOf(AttemptResult.Granted.class);
        running.dispose();
        await(locks.close().thenReturn(true));
    }

    private AutoCloseable lockRowOf(String table, String name) throws Exception {
        return lockRows("SELECT token FROM " + table + " WHERE name = '" + name + "' FOR UPDATE");
    }

    private static LockBackend part(LockBackend locks, boolean permits) {
        return permits ? locks.permits().orElseThrow() : locks;
    }

    private static AcquireCommand command(String name) {
        return new AcquireCommand(name, newHolder(), Duration.ofMinutes(10), 0, 1);
    }

    private static Renewal held(LockBackend backend) {
        AcquireCommand command = command(newName());
        await(backend.tryAcquire(command).cast(AttemptResult.Granted.class));
        return new Renewal(command.name(), command.holder(), command.leaseTime());
    }

    private static RenewalResult renewed(Renewal due) {
        return new RenewalResult.Renewed(due.holder(), due.leaseTime());
    }

    private static <T> T await(Mono<T> value) {
        return ContractTime.real().await(value);
    }
}
