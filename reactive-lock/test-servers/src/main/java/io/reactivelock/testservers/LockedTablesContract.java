package io.reactivelock.testservers;

import static io.reactivelock.testkit.LockBackendContract.newHolder;
import static io.reactivelock.testkit.LockBackendContract.newName;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.LockBackendException;
import io.reactivelock.spi.AcquireCommand;
import io.reactivelock.spi.AttemptResult;
import io.reactivelock.spi.LockBackend;
import io.reactivelock.spi.Renewal;
import io.reactivelock.testkit.ContractTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

/**
 * A contract test for a backend in a database whose tables are locked, as during a backup. Implement this interface in
 * a test class. The class inherits the test. With {@code -Dreactivelock.long=true}, the tables stay locked for a minute.
 */
public interface LockedTablesContract {
    /**
     * Returns a new backend on a pool of at least four connections. The contract closes it.
     *
     * @param replyTimeout the time after which the backend gives a call up
     */
    LockBackend impatientBackend(Duration replyTimeout);

    /** Keeps all writers from the tables of the locks, until the result is closed. */
    AutoCloseable lockTables() throws Exception;

    /** Returns the number of sessions that wait for these tables. */
    long blockedSessions();

    @Test
    @DisplayName("G12: calls that time out on locked tables leave no session behind, and service resumes")
    default void endsItsStatementsOnTheServer() throws Exception {
        LockBackend backend = impatientBackend(Duration.ofMillis(500));
        AcquireCommand held = command();
        await(untilAnswered(backend.tryAcquire(held)));
        Mono<?> renewal = backend.renew(List.of(new Renewal(held.name(), held.holder(), held.leaseTime())))
                .single();
        await(untilAnswered(renewal));

        AutoCloseable backup = lockTables();
        try {
            for (int wave = 0; wave < (Boolean.getBoolean("reactivelock.long") ? 120 : 2); wave++) {
                Flux<Mono<?>> calls = Flux.range(0, 6).map(i -> i < 4 ? backend.tryAcquire(command()) : renewal);
                assertThat(await(calls.flatMap(Mono::materialize).collectList()))
                        .allMatch(end -> end.getThrowable() instanceof LockBackendException e && e.isTransient());
                await(Mono.fromSupplier(this::blockedSessions)
                        .subscribeOn(Schedulers.boundedElastic())
                        .filter(sessions -> sessions == 0)
                        .repeatWhenEmpty(some -> some.delayElements(Duration.ofMillis(20))));
            }
        } finally {
            backup.close();
        }

        assertThat(await(untilAnswered(backend.tryAcquire(command())))).isInstanceOf(AttemptResult.Granted.class);
        await(backend.close().thenReturn(true));
    }

    private static AcquireCommand command() {
        return new AcquireCommand(newName(), newHolder(), Duration.ofMinutes(10), 0, 1);
    }

    /** A busy machine can miss the short timeout. */
    private static <T> Mono<T> untilAnswered(Mono<T> call) {
        return call.retryWhen(Retry.fixedDelay(Integer.MAX_VALUE, Duration.ofMillis(20))
                .filter(e -> e instanceof LockBackendException failure && failure.isTransient()));
    }

    private static <T> T await(Mono<T> value) {
        return ContractTime.real().await(value);
    }
}
