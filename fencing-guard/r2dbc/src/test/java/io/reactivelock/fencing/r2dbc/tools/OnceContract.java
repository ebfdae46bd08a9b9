package io.reactivelock.fencing.r2dbc.tools;

import static io.reactivelock.Waiting.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.Connection;
import io.reactivelock.fencing.FencingGuardException;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.internal.call.Isolation;
import io.reactivelock.fencing.internal.once.SqlOnce;
import io.reactivelock.fencing.r2dbc.Database;
import io.reactivelock.fencing.r2dbc.Outcome;
import io.reactivelock.fencing.r2dbc.internal.R2dbcPool;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Operation ids in a caller's transaction, which only R2DBC offers. {@code RunOnceContract} has the other tests. */
abstract class OnceContract extends ToolScenarios {
    final Once once = Once.create(pool, name, PATIENT);

    OnceContract(ToolDatabase database) {
        super(database);
    }

    /** Inserts the ids {@code old1}, {@code old2} and so on. */
    abstract void insertDayOldIds(String consumer, int count);

    @Test
    void theIdRollsBackWithTheCallersTransaction() { // T6
        Connection theirs = begin();
        assertThat(once.run(theirs, "message", it -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
        assertThat(once.remember(theirs, "request", it -> Mono.just("done")).block(PATIENCE))
                .isEqualTo("done");
        Database.run(theirs, "ROLLBACK").block(PATIENCE);

        assertThat(once.run("message", it -> Mono.just("done")).block(PATIENCE)).isEqualTo("done");
    }

    @Test
    void reportsATimeoutBehindARunningAttemptAsTransient() { // T3
        Connection first = begin();
        long before = database.lockTimeoutMillis(first);
        assertThat(once.run(first, "message", it -> Mono.just("at work")).block(PATIENCE))
                .isEqualTo("at work");

        Outcome.of(Once.create(pool, name, HASTY).run("message", it -> Mono.just("done")))
                .expectErrorSatisfies(e -> assertKind(e, Kind.TRANSIENT))
                .verify(PATIENCE);
        assertThat(database.lockTimeoutMillis(first)).isEqualTo(before);
    }

    @Test
    @DisplayName("T10: only the wait for an id reports a running attempt, and maxWait does not limit the work")
    void tellsARunningAttemptFromOtherFailures() {
        insertAccount();
        Connection first = begin();
        once.run(first, "message", this::increment).block(PATIENCE);
        Once hasty = Once.create(
                        pool, name, PATIENT.replyTimeout(Duration.ofHours(2)).lockTimeout(Duration.ofHours(1)))
                .maxWait(Duration.ofMillis(1));
        CompletableFuture<Void> other = hasty.run("other", it -> set(it, 7)).toFuture();
        awaitWaiting(1);

        Outcome.of(hasty.run("message", this::increment))
                .expectErrorMatches(e -> e instanceof FencingGuardException failure
                        && failure.kind() == Kind.TRANSIENT
                        && failure.isStillRunning())
                .verify(PATIENCE);
        String select = "SELECT amount FROM account WHERE id = '" + name + "' FOR UPDATE";
        Outcome.of(hasty.run(
                        "third",
                        it -> RowLock.create(pool, HASTY).lock(it, select, statement -> statement, row -> true)))
                .expectErrorMatches(e -> e instanceof FencingGuardException failure
                        && failure.kind() == Kind.TRANSIENT
                        && !failure.isStillRunning())
                .verify(PATIENCE);

        commit(first);
        other.join();
        assertThat(amount()).isEqualTo(7);
    }

    @Test
    @DisplayName("R1: a restarted attempt can lose its id to a waiting attempt, and then commits nothing")
    void aRestartKeepsOneEffect() {
        insertAccount();
        SqlOnce<Connection> requests = new SqlOnce<>(R2dbcPool.runner(pool, PATIENT), name, false);
        CompletableFuture<Void> begun = new CompletableFuture<>();
        Sinks.Empty<Void> mayRestart = Sinks.empty();
        CompletableFuture<String> first = requests.serve(
                        "request",
                        (it, transaction) -> mayRestart
                                .asMono()
                                .doFirst(() -> begun.complete(null))
                                .then(transaction
                                        .restart(Isolation.READ_COMMITTED)
                                        .onErrorComplete())
                                .then(Mono.defer(() -> increment(it)).onErrorComplete())
                                .thenReturn("first"))
                .onErrorReturn(FencingGuardException.class, "second")
                .toFuture();
        CompletableFuture.anyOf(begun, first).join();
        assertThat(requests.lookUp("request").block(PATIENCE)).isNull();
        CompletableFuture<String> second = requests.serve(
                        "request", (it, transaction) -> increment(it).thenReturn("second"))
                .toFuture();
        awaitWaiting(1);

        mayRestart.tryEmitEmpty();

        assertThat(first.join()).isEqualTo(second.join());
        assertThat(requests.lookUp("request").block(PATIENCE)).isEqualTo(second.join());
        assertThat(amount()).isOne();
    }
}
