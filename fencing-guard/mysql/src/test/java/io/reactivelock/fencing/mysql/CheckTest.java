package io.reactivelock.fencing.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.IsolationLevel;
import io.r2dbc.spi.R2dbcException;
import io.reactivelock.FencingToken;
import io.reactivelock.fencing.FencingGuardException.Kind;
import io.reactivelock.fencing.StaleTokenException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class CheckTest extends Shop {
    private <T> Mono<T> inTransaction(Function<Connection, Mono<T>> work) {
        return on(
                pool,
                connection -> Mono.from(connection.beginTransaction())
                        .then(work.apply(connection))
                        .delayUntil(value -> connection.commitTransaction())
                        .onErrorResume(e -> execute(connection, "ROLLBACK").then(Mono.error(e))));
    }

    private Mono<Long> checked(Connection connection, long token) {
        return guard.check(connection, resource, token(token)).then(increment(connection));
    }

    @Test
    @DisplayName("E1, E8: a check needs a fence, and a token that is not below it")
    void checksTheToken() {
        assertFails(inTransaction(connection -> checked(connection, 2)), Kind.PERMANENT, "no fence row");
        await(guard.advance(resource, token(2)));
        assertStale(inTransaction(connection -> checked(connection, 1)), 2);
        await(inTransaction(connection -> checked(connection, 2).then(checked(connection, 2))));
        await(inTransaction(connection -> checked(connection, 3)));
        assertThatResult(guard.highestToken(resource)).isEqualTo(token(3));
        assertThat(quantity()).isEqualTo(3);
    }

    @Test
    @DisplayName("E5: a check in auto-commit is rejected, also after DDL has ended the transaction")
    void needsATransaction() {
        await(guard.advance(resource, token(1)));
        assertFails(on(pool, connection -> checked(connection, 1)), Kind.PERMANENT, "auto-commit");
        assertFails(
                inTransaction(connection ->
                        execute(connection, "CREATE TABLE other (id INT)").then(checked(connection, 1))),
                Kind.PERMANENT,
                "auto-commit");
    }

    @Test
    @DisplayName("E1: a caller that ignores the rejection cannot write")
    void abortsTheTransaction() {
        await(guard.advance(resource, token(2)));
        assertThatThrownBy(() -> await(inTransaction(connection ->
                        checked(connection, 1).onErrorResume(StaleTokenException.class, e -> increment(connection)))))
                .isInstanceOfSatisfying(
                        R2dbcException.class, e -> assertThat(e.getErrorCode()).isEqualTo(1792));
    }

    @Test
    @DisplayName("E7: a snapshot from before the advance, or before the last write of an earlier holder, is rejected")
    void rejectsAnOldSnapshot() {
        await(guard.advance(resource, token(1)));
        Function<Mono<?>, Function<Long, Mono<Long>>> late = meanwhile -> token -> inTransaction(connection ->
                value(connection, "SELECT COUNT(*) FROM stock").then(meanwhile).then(checked(connection, token)));

        assertFails(late.apply(guard.advance(resource, token(2))).apply(2L), Kind.TRANSIENT, "check of");
        assertFails(late.apply(guard.write(resource, token(2), this::increment)).apply(3L), Kind.TRANSIENT, "check of");
        assertThatResult(late.apply(Mono.empty()).apply(3L)).isEqualTo(1L);
    }

    @Test
    void leavesNoSettingBehind() {
        await(guard.advance(resource, token(1)));
        String settings =
                "SELECT CONCAT_WS(' ', @@wait_timeout, @@innodb_lock_wait_timeout, @fencing_guard_check IS NULL)";
        assertThatResult(inTransaction(connection -> checked(connection, 1).then(value(connection, settings))))
                .isEqualTo(database.execute(settings).get(0));
    }

    @Test
    @DisplayName("E15: checks of several resources do not deadlock")
    void sortsResources() {
        Map<String, FencingToken> forward = new TreeMap<>(Map.of("a", token(1), "b", token(1), "c", token(1)));
        Map<String, FencingToken> backward = new TreeMap<>(forward).descendingMap();
        await(guard.advance(forward));
        await(Flux.range(0, 40)
                .flatMap(
                        round -> on(
                                pool,
                                connection -> Mono.from(connection.beginTransaction(IsolationLevel.READ_COMMITTED))
                                        .then(guard.check(connection, round % 2 == 0 ? forward : backward))
                                        .then(increment(connection))
                                        .then(execute(connection, "COMMIT"))),
                        4)
                .then());
        assertThat(quantity()).isEqualTo(40);
    }
}
