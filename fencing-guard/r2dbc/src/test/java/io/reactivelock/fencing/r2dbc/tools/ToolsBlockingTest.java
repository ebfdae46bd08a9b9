package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivelock.BlockingCanary;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.testservers.PostgresExtension;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

class ToolsBlockingTest implements BlockingCanary {
    @RegisterExtension
    static final PostgresExtension POSTGRES = new PostgresExtension();

    @Test
    @DisplayName("G1: no tool blocks, from the wait to the cancel")
    void doesNotBlock() {
        Database database = Database.create(POSTGRES.server());
        var pool = database.pool(2);
        TransactionLock locks = TransactionLock.create(pool);
        Once once = Once.create(pool, "blocking");
        RowLock rows = RowLock.create(pool);
        VersionedWrite writes = VersionedWrite.create(pool);

        Mono<Long> calls = Mono.defer(() -> locks.withLock(
                        "name",
                        // The inner call waits for the lock, and is cancelled during that wait.
                        held -> locks.withLock(List.of("other", "another"), it -> Mono.just(1))
                                .then(TransactionLock.create(pool, ToolScenarios.PATIENT)
                                        .withLock("name", it -> Mono.just(1))
                                        .contextWrite(context -> reactor.util.context.Context.empty())
                                        .timeout(Duration.ofMillis(100), Mono.just(2))))
                .then(once.remember("request", it -> Mono.just("done")))
                .then(once.forgetAllConsumers(Duration.ofDays(1)))
                .then(rows.withRows(
                        "SELECT resource FROM fencing_guard_operation FOR UPDATE",
                        it -> it,
                        row -> "row",
                        (it, found) -> Mono.just(1)))
                .then(writes.write(
                        it -> Mono.just(new Versioned<>(1, 1L)), value -> value + 1, (it, changed) -> Mono.just(1L))));

        assertThat(calls.subscribeOn(Schedulers.parallel()).block(PATIENCE)).isEqualTo(2);
        pool.close().block(PATIENCE);
    }
}
